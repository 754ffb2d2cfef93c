using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Cluster.WebConsole.Tests;

/// <summary>Sites as their readers get them from the content gateways of real peers.</summary>
[Collection(nameof(BrowserFixture))]
public sealed class ServedSiteTests(BrowserFixture browser, SiteFixture sites) : IClassFixture<SiteFixture>
{
    /// <summary>The video is dark for 30 seconds and then bright for 30.</summary>
    private const string ReadBrightnessAt = """
        async (seconds) => {
            const video = document.querySelector('video');
            const next = (type) => new Promise((resolve, reject) => {
                video.addEventListener(type, resolve, { once: true });
                video.onerror = () => reject(new Error(video.error.message));
            });
            if (video.readyState < video.HAVE_METADATA) await next('loadedmetadata');
            video.currentTime = seconds;
            await next('seeked');
            const canvas = new OffscreenCanvas(1, 1).getContext('2d');
            canvas.drawImage(video, 0, 0, 1, 1);
            return `${Math.round(video.currentTime)} ${canvas.getImageData(0, 0, 1, 1).data[0] > 128 ? 'bright' : 'dark'}`;
        }
        """;

    private const string ReachForTheConsole = """
        async (peer) => {
            const status = (path, options) => fetch(peer + path, options).then((response) => response.status, () => 'blocked');
            const body = JSON.stringify({ name: 'intruder' });
            await status('/api/v1/sites', { method: 'POST', mode: 'no-cors', credentials: 'include', body });
            const read = await status('/api/v1/sites', { credentials: 'include' });
            return `${sessionStorage.length} ${localStorage.length} [${document.cookie}] ${read === 200 ? 'read' : 'refused'}`;
        }
        """;

    [BrowserFact]
    public async Task A_reader_never_sees_an_error_during_fifty_publications_and_rollbacks()
    {
        const string name = "busy";
        await sites.AddSiteAsync(name);
        await PublishAsync(0);
        await sites.WaitForPageAsync(name, "200 version 0");

        var publishing = ChangeAsync();
        await Task.WhenAll([publishing, .. sites.Cluster.Members.Select(member => ReadUntilPrunedAsync(member, publishing))]);
        await sites.WaitForPageAsync(name, "200 version 50");

        async Task ChangeAsync()
        {
            for (var number = 1; number <= 50; number++)
                await (number % 3 == 0 ? sites.AddVersionAsync("RollBackSite", name, []) : PublishAsync(number));
            await sites.Peer.WaitAsync("SiteService/GetSite", new { name }, site => (int)site["versionCount"]! == 2);
        }

        async Task PublishAsync(int number)
        {
            using var form = new MultipartFormDataContent { { new StringContent($"version {number}"), "file", "index.html" } };
            var target = new Uri("add?replication=2&expire-in=24h&wrap-with-directory=true", UriKind.Relative);
            using var response = await sites.Peer.Http.PostAsync(target, form);
            var root = System.Text.Json.Nodes.JsonNode.Parse((await response.Content.ReadAsStringAsync()).Trim().Split('\n')[^1])!;
            await sites.AddVersionAsync("PublishSite", name, new() { ["cid"] = (string)root["cid"]!, ["endUpload"] = true });
        }

        async Task ReadUntilPrunedAsync(ClusterMember member, Task changes)
        {
            while (!changes.IsCompleted)
            {
                Assert.Matches(@"^200 version \d+$", await sites.ReadAsync(member, name));
                await Task.WhenAny(changes, Task.Delay(50));
            }
        }
    }

    [BrowserFact]
    public async Task Chromium_with_its_cache_follows_a_publication_and_a_rollback()
    {
        const string name = "cached";
        await sites.AddSiteAsync(name);
        await using var tab = await browser.OpenAsync(sites.Peer);
        tab.ExpectedErrors.AddRange(["status of 404", "Content Security Policy"]);
        await PublishAsync("one");
        Assert.Equal("one", await VisitAsync());
        await VisitAsync();

        // A revalidated page transfers only headers, for which browsers report this size. It shows that the cache is in use.
        Assert.Equal(300, await tab.Page.EvaluateAsync<int>("performance.getEntriesByType('navigation')[0].transferSize"));

        await PublishAsync("two");
        Assert.Equal("one", await tab.Page.EvaluateAsync<string>("import('/late-one.js').then((chunk) => chunk.default)"));
        Assert.Equal("two", await VisitAsync());

        await PublishAsync("two", "/*\n  Content-Security-Policy: script-src 'none'");
        Assert.Equal("no script", await VisitAsync());
        await sites.AddVersionAsync("RollBackSite", name, []);
        Assert.Equal("two", await VisitAsync());

        async Task PublishAsync(string build, string headers = "#")
        {
            using var files = new TemporaryFiles();
            await File.WriteAllTextAsync(files.Create("index.html"), $"<title>no script</title><script src=/app-{build}.js></script>");
            await File.WriteAllTextAsync(files.Create($"app-{build}.js"), $"document.title = '{build}'");
            await File.WriteAllTextAsync(files.Create($"late-{build}.js"), $"export default '{build}'");
            await File.WriteAllTextAsync(files.Create("_headers"), headers);
            await sites.RunCtlAsync(sites.OwnerKey, "sites", "publish", name, files.Root);
        }

        // Going to the address that is already open would be a reload, which revalidates whatever the headers say.
        async Task<string> VisitAsync()
        {
            await tab.Page.GotoAsync("about:blank");
            await tab.Page.GotoAsync($"http://{name}.test:{new Uri(sites.Peer.Gateway).Port}/");
            return await tab.Page.TitleAsync();
        }
    }

    [BrowserFact]
    public async Task A_folder_that_is_shared_in_the_console_opens_on_another_peer()
    {
        var cid = await sites.AddAsync(
            ("index.html", "<link rel=stylesheet href=a.css><h1>Plan</h1>"u8.ToArray()), ("a.css", "h1 { color: green }"u8.ToArray()));
        await using var tab = await browser.OpenAsync(sites.Peer);
        tab.ExpectedErrors.Add("status of 404");
        await tab.LoadAsync($"/pins/{cid}");
        await tab.SignInAsync(sites.AdminKey);
        await tab.PressAsync("Share");
        await tab.ChooseAsync("Expires after", "1 hour");
        await tab.PressAsync("Create link");
        var link = new Uri(await tab.Dialog.GetByRole(AriaRole.Status).Locator("code").InnerTextAsync());
        Assert.Empty(await tab.AuditLooksAsync("share-link"));

        await tab.Page.GotoAsync(sites.Relay.Peer.Gateway + link.AbsolutePath);
        await Expect(tab.Page.Locator("h1")).ToHaveCSSAsync("color", "rgb(0, 128, 0)");

        // A new tab leaves the sandbox, which must not give the page a window with the gateway's origin.
        foreach (var target in (string[])["", "index.html"])
        {
            var popup = await tab.Page.RunAndWaitForPopupAsync(() => tab.Page.EvaluateAsync("target => void open(target)", target));
            Assert.Equal("null", await popup.EvaluateAsync<string>("origin"));
        }
    }

    [BrowserFact]
    public async Task A_folder_is_opened_copied_and_saved_through_a_tunnel_that_forwards_only_the_API()
    {
        var photo = RandomNumberGenerator.GetBytes(700_000);
        var page = "<title>Plan</title><link rel=stylesheet href=a.css><h1><a href=files/>Files</a></h1><script>document.title=1</script>";
        var cid = await sites.AddAsync(
            ("index.html", Encoding.UTF8.GetBytes(page)),
            ("a.css", "h1 { color: green }"u8.ToArray()),
            (Uri.EscapeDataString("files/50% ü#.txt"), "odd name"u8.ToArray()),
            ("files/photo.bin", photo));
        await using var tab = await browser.OpenAsync(sites.Relay.Peer);
        tab.ExpectedErrors.AddRange(["is sandboxed", "favicon.ico"]);
        await tab.Page.Context.RouteAsync(url => new Uri(url).Port != sites.Relay.Peer.RestPort, route => route.AbortAsync());
        await tab.Page.Context.GrantPermissionsAsync(["clipboard-read", "clipboard-write"]);
        await tab.LoadAsync($"/pins/{cid}");
        await tab.SignInAsync(sites.AdminKey);

        var opened = await tab.Page.Context.RunAndWaitForPageAsync(() => tab.PressAsync("Open"));
        await Expect(opened.Locator("h1")).ToHaveCSSAsync("color", "rgb(0, 128, 0)");
        Assert.Equal("Plan null", await opened.EvaluateAsync<string>("`${document.title} ${origin}`"));
        var typeForConsole = await tab.Page.EvaluateAsync<string>(
            "async page => (await fetch(new URL('a.css', page))).headers.get('Content-Type')", opened.Url);
        Assert.StartsWith("text/plain", typeForConsole, StringComparison.Ordinal);
        await opened.GetByText("Files").ClickAsync();
        var saved = await opened.RunAndWaitForDownloadAsync(() => opened.GetByText("Download as ZIP").ClickAsync());
        await using var archive = await ZipFile.OpenReadAsync(await saved.PathAsync());
        Assert.Equal(["files/", "files/50% ü#.txt", "files/photo.bin"], archive.Entries.Select(entry => entry.FullName));
        await using var savedPhoto = await archive.Entries[2].OpenAsync();
        Assert.Equal(SHA256.HashData(photo), await SHA256.HashDataAsync(savedPhoto));
        await opened.GetByText("50% ü#.txt").ClickAsync();
        await Expect(opened.Locator("pre")).ToHaveTextAsync("odd name");
        await opened.CloseAsync();

        await tab.PressAsync("Copy link to a.css");
        await tab.SeeAsync("Copied");
        await tab.Page.GotoAsync(await tab.Page.EvaluateAsync<string>("navigator.clipboard.readText()"));
        await Expect(tab.Page.Locator("pre")).ToHaveTextAsync("h1 { color: green }");

        await tab.PressAsync("Share");
        await tab.PressAsync("Create link");
        await Expect(tab.Dialog.GetByText("Set api.content.listen_multiaddress")).ToHaveCountAsync(2);
        await tab.SeeAsync("Outsiders cannot fetch this address");
        await tab.SeeAsync("Others need the API opened with TLS");
        Assert.Empty(await tab.AuditLooksAsync("share-missing"));
        var guide = await tab.Page.Context.RunAndWaitForPageAsync(() => tab.PressAsync("Guide: Serve files to others"));
        await guide.GetByText("a key or a signed link").ClickAsync();
        await Expect(guide.Locator("h1")).ToHaveTextAsync("Share a file with one person");
    }

    [BrowserFact]
    public async Task Chromium_shows_a_site_whose_pages_cannot_reach_the_console()
    {
        const string head = "<!doctype html><link rel=stylesheet href=/assets/site.css>";
        using var files = new TemporaryFiles();
        await WriteAsync("index.html", $"{head}<h1>Home</h1><video src=/assets/film.webm></video>");
        await WriteAsync("assets/site.css", "h1 { color: rgb(0, 128, 0) }");
        await WriteAsync("guide/index.html", $"{head}<h1>Guide</h1>");
        await WriteAsync("missing.html", $"{head}<h1>Missing</h1>");
        await WriteAsync(".well-known/security.txt", "Contact: anna");
        await WriteAsync("_redirects", "/old /guide/ 301\n/app/* /index.html 200\n/* /missing.html 404\n");
        var video = $"{RepositoryPaths.Root}/tests/Cluster.WebConsole.Tests/Fixtures/dark-then-bright.webm";
        File.Copy(video, $"{files.Root}/assets/film.webm");
        await sites.AddSiteAsync("docs");
        Assert.Contains("of docs is live", await sites.RunCtlAsync(sites.OwnerKey, "sites", "publish", "docs", files.Root));
        await sites.WaitForPageAsync("docs", "200 Contact: anna", "/.well-known/security.txt");

        // The tab holds an administrator's session when it goes to the site.
        await using var tab = await browser.OpenAsync(sites.Peer);
        tab.ExpectedErrors.AddRange(["status of 40", "CORS policy", "net::ERR_"]);
        await tab.LoadAsync();
        await tab.SignInAsync(sites.AdminKey);
        var page = tab.Page;
        var heading = tab.Page.Locator("h1");
        var origin = $"http://docs.test:{new Uri(sites.Relay.Peer.Gateway).Port}";
        await page.GotoAsync($"{origin}/old");
        Assert.Equal($"{origin}/guide/", page.Url);
        await Expect(heading).ToHaveCSSAsync("color", "rgb(0, 128, 0)");
        Assert.Equal(404, (await page.GotoAsync($"{origin}/console"))!.Status);
        await Expect(heading).ToHaveTextAsync("Missing");
        await page.GotoAsync($"{origin}/app/settings");
        await Expect(heading).ToHaveTextAsync("Home");
        Assert.Equal("45 bright", await page.EvaluateAsync<string>(ReadBrightnessAt, 45));
        Assert.Equal("10 dark", await page.EvaluateAsync<string>(ReadBrightnessAt, 10));

        Assert.Equal("0 0 [] refused", await page.EvaluateAsync<string>(ReachForTheConsole, $"http://127.0.0.1:{sites.Peer.RestPort}"));
        Assert.DoesNotContain("intruder", (await sites.Peer.CallAsync("SiteService/ListSites")).ToJsonString());

        var cid = (string)(await sites.Peer.CallAsync("SiteService/GetSite", new { name = "docs" }))["served"]!["cid"]!;
        var car = files.Create("site.car");
        await File.WriteAllBytesAsync(car, await sites.DownloadAsync(sites.Relay, $"/ipfs/{cid}?format=car"));
        Assert.Contains($"of docs is live: {cid}", await sites.RunCtlAsync(sites.OwnerKey, "sites", "publish", "--car", car, "docs"));

        Assert.Contains("a version of the site docs", await sites.RunCtlAsync(sites.AdminKey, "deny", "add", cid));
        await sites.WaitForPageAsync("docs", "410 ");

        Task WriteAsync(string path, string text) => File.WriteAllBytesAsync(files.Create(path), Encoding.UTF8.GetBytes(text));
    }
}
