using System.IO.Compression;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task A_folder_is_browsed_previewed_and_downloaded(InputDevice device)
    {
        using var files = new TemporaryFiles();
        var cid = await files.AddSiteAsync(fixture);
        await BeginAsync(device, $"/pins/{cid}");
        var content = Tab.Page.GetByRole(AriaRole.Region, new() { Name = "Content", Exact = true });

        await Expect(content.Locator("li a")).ToHaveTextAsync(["img", "index.html", "video.bin"]);
        await AuditOnceAsync();
        var video = await Tab.Page.RunAndWaitForDownloadAsync(() => Tab.PressAsync("Download video.bin"));
        Assert.Equal("video.bin", video.SuggestedFilename);
        Assert.Equal(await File.ReadAllBytesAsync($"{files.Root}/site/video.bin"), await File.ReadAllBytesAsync(await video.PathAsync()));

        await Tab.PressAsync("img");
        await Tab.PressAsync("50% ü#?.txt");
        await Expect(content.Locator("pre")).ToHaveTextAsync("odd name");
        await Tab.PressAsync("img");
        await Expect(content.Locator("li")).ToHaveCountAsync(2);
        var archive = await Tab.Page.RunAndWaitForDownloadAsync(() => Tab.PressAsync("Download (.zip)"));
        await ZipFile.ExtractToDirectoryAsync(await archive.PathAsync(), files.Root);
        Assert.Equal("img.zip", archive.SuggestedFilename);

        // Windows allows no question mark in a name.
        Assert.Equal("odd name", await File.ReadAllTextAsync($"{files.Root}/img/50% ü#%3F.txt"));

        await Tab.PressAsync("logo.svg");
        await Expect(content.Locator("img")).ToHaveJSPropertyAsync("naturalWidth", 80);
    }

    [BrowserFact]
    public async Task The_links_of_a_file_in_a_folder_lead_to_that_file()
    {
        using var files = new TemporaryFiles();
        var cid = await files.AddSiteAsync(fixture);
        var path = $"{cid}/img/50%25%20%C3%BC%23%3F.txt";
        var search = Tab.Page.GetByRole(AriaRole.Searchbox);
        await BeginAsync(InputDevice.Mouse, $"/pins/{cid}?path=img");

        await Tab.PressAsync("Copy link to 50% ü#?.txt");
        await Tab.SeeAsync("Copied");
        await search.PressAsync("Control+v");
        await Expect(search).ToHaveValueAsync($"https://ipfs.example.org/ipfs/{path}");
        await search.PressAsync("Enter");
        await Expect(Tab.Page.Locator("pre")).ToHaveTextAsync("odd name");

        await Tab.PressAsync("Share");
        await Expect(Tab.Dialog.Locator(".copyable a")).ToHaveTextAsync(
            [$"https://ipfs.example.org/ipfs/{path}", $"ipfs://{path}", Tab.Page.Url]);
        await Tab.PressAsync(Tab.Dialog.Locator("summary"));
        var own = await Tab.Dialog.Locator("details code").InnerTextAsync();
        await Tab.PressAsync("Pin it separately");
        await Tab.PressAsync("Pin");
        await Expect(Tab.Page.Locator("h1")).ToHaveTextAsync("50% ü#?.txt");
        await Expect(Tab.Page.Locator("pre")).ToHaveTextAsync("odd name");
        Assert.EndsWith(own, Tab.Page.Url);
    }

    [BrowserFact]
    public async Task An_opened_page_runs_no_script_and_cannot_reach_the_session()
    {
        using var files = new TemporaryFiles();
        var cid = await files.AddSiteAsync(fixture);
        await BeginAsync(InputDevice.Mouse, $"/pins/{cid}?path=index.html");
        await Expect(Tab.Page.Locator("pre")).ToContainTextAsync("<h1>Grüße</h1>");
        Tab.ExpectedErrors.AddRange(["is sandboxed", "Content Security Policy", "favicon.ico"]);

        var opened = await Tab.Page.Context.RunAndWaitForPageAsync(() => Tab.PressAsync("Open"));

        await Expect(opened.Locator("h1")).ToHaveTextAsync("Grüße");
        Assert.Equal("Home null", await opened.EvaluateAsync<string>("`${document.title} ${origin}`"));
        Assert.DoesNotContain(fixture.Key, opened.Url);
        await opened.CloseAsync();
    }

    [BrowserFact]
    public async Task A_peer_without_a_copy_serves_the_file_until_its_only_holder_stops()
    {
        var (holder, file) = (Members[1], IpfsContent.CreateFile());
        string[] cids = [await StoreOnlyOnAsync(holder, file), await StoreOnlyOnAsync(holder, IpfsContent.CreateFile())];
        Assert.Equal(file, await Peer.Http.GetByteArrayAsync(new Uri($"api/v1/content/{cids[0]}", UriKind.Relative)));

        await holder.Ipfs.StopAsync();
        try
        {
            using var response = await Peer.Http.GetAsync(new Uri($"api/v1/content/{cids[1]}", UriKind.Relative));

            Assert.Equal(503, (int)response.StatusCode);
            Assert.Contains("no reachable peer has a whole copy", await response.Content.ReadAsStringAsync());
        }
        finally
        {
            await holder.Ipfs.RestartAsync();
            await fixture.Cluster.ConnectDaemonsAsync();
            await Peer.WaitAsync("PeerService/ListPeers", null, list =>
                list["peers"]!.AsArray().All(peer => (string?)peer!["state"] == "PEER_STATE_PRESENT"));
        }
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task Columns_sort_and_the_start_of_a_CID_finds_its_pin(InputDevice device)
    {
        var cid = await StoreOnlyOnAsync(Members[0], IpfsContent.CreateFile(3000), "b");
        await StoreOnlyOnAsync(Members[0], IpfsContent.CreateFile(1000), "c");
        await StoreOnlyOnAsync(Members[0], IpfsContent.CreateFile(2000), "a");
        await BeginAsync(device, "/pins");

        foreach (var (column, names) in new[] { ("Name", "a b c"), ("Name", "c b a"), ("Size", "b a c"), ("Size", "c a b") })
        {
            await Tab.PressAsync(column);
            await Expect(Tab.PinNames).ToHaveTextAsync(names.Split(' '));
            await Expect(Tab.Page.Locator("th[aria-sort] button:focus")).ToHaveTextAsync(column);
        }

        await Tab.SearchAsync(cid[..12]);
        await Expect(Tab.PinNames).ToHaveTextAsync(["b"]);
        await Tab.PressAsync("Copy CID of b");
        await Tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("");
        await Tab.Page.GetByRole(AriaRole.Searchbox).PressAsync("Control+v");
        await Expect(Tab.Page.GetByRole(AriaRole.Searchbox)).ToHaveValueAsync(cid);
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task Only_the_chosen_removed_pins_are_restored(InputDevice device)
    {
        foreach (var name in (string[])["wanted", "unwanted"])
            await Peer.UnpinAsync(await fixture.Cluster.StoreAsync($"{name} {device}"));
        await BeginAsync(device, "/pins");

        await Tab.PressAsync("Removed pins");
        await Tab.TypeAsync("Filter by name or CID", $"WANTED {device}");
        await Expect(Tab.Page.Locator("tbody a")).ToHaveTextAsync([$"unwanted {device}", $"wanted {device}"]);
        await Tab.PressAsync(Tab.Field($"Select wanted {device}"), "Space");
        await AuditOnceAsync();
        await Tab.PressAsync("Restore 1 pin");

        await Expect(Tab.Page.Locator("tbody a")).ToHaveTextAsync([$"unwanted {device}"]);
        Assert.Equal([$"wanted {device}"], await Peer.ListAsync());
    }

    private async Task<string> StoreOnlyOnAsync(ClusterMember holder, byte[] file, string name = "")
    {
        var cid = await holder.Ipfs.AddFileAsync(file, "&pin=false");
        var options = new { name, minCopies = 1, preferredPeers = new[] { holder.Id } };
        await Peer.CallAsync("PinService/CreatePin", new { cid, options, wait = new { } });
        await Peer.WaitAsync("PinService/GetPin", new { cid }, pin => (string?)pin["status"]!["sizeBytes"] != "0");
        return cid;
    }
}
