using Cluster.Testing.LocalIpfs;

namespace Cluster.WebConsole.Tests;

/// <summary>Publishes what real generators build, unchanged, and reads it in Chromium through a peer that has no copy.</summary>
[Collection(nameof(BrowserFixture))]
[Trait("Category", "Long")]
public sealed class BuiltSiteTests(BrowserFixture browser, SiteFixture sites) : IClassFixture<SiteFixture>
{
    private static readonly string Sources = Path.Combine(RepositoryPaths.Root, "tests", "support", "built-sites");

    [BrowserFact]
    public async Task A_Vite_application_works_on_every_route_and_after_reloads()
    {
        var origin = await PublishAsync("vite", "application");
        await using var tab = await browser.OpenAsync(sites.Peer);
        var (page, heading) = (tab.Page, tab.Page.Locator("h1"));

        var script = await page.RunAndWaitForResponseAsync(() => page.GotoAsync(origin), "**/assets/index-*.js");
        Assert.Equal("public, max-age=31536000, immutable", await script.HeaderValueAsync("Cache-Control"));
        await Expect(heading).ToHaveTextAsync("Home");
        await Expect(heading).ToHaveCSSAsync("color", "rgb(0, 128, 0)");
        await Expect(page).ToHaveTitleAsync("Grüße");

        await tab.PressAsync("Reports");
        await Expect(heading).ToHaveTextAsync("7 reports of anna.b");
        await ReloadAsync(page, $"{origin}/users/anna.b/reports?year=2024", "7 reports of anna.b");
        await page.GoBackAsync();
        await ReloadAsync(page, $"{origin}/", "Home");

        await page.GotoAsync($"{origin}/people/ben?year=2024");
        await ReloadAsync(page, $"{origin}/users/ben/reports?year=2024", "7 reports of ben");
        var fallback = await page.GotoAsync($"{origin}/assets/removed.js");
        Assert.DoesNotContain("immutable", await fallback!.HeaderValueAsync("Cache-Control"));
    }

    [BrowserFact]
    public async Task A_VitePress_site_has_clean_URLs_search_and_its_own_page_for_404()
    {
        var origin = await PublishAsync("vitepress", "manual");
        await using var tab = await browser.OpenAsync(sites.Peer);
        var page = tab.Page;

        await page.GotoAsync(origin);
        await tab.PressAsync("the guide");
        await ReloadAsync(page, $"{origin}/guide/", "Guide");
        await tab.PressAsync("the installation");
        await ReloadAsync(page, $"{origin}/guide/install", "Installation");
        await page.GotoAsync($"{origin}/guide");
        await ReloadAsync(page, $"{origin}/guide/", "Guide");

        // The search needs the scripts to have taken over the page, and loads further ones.
        await page.WaitForFunctionAsync("() => document.querySelector('#app').__vue_app__");
        await tab.PressAsync("Search");
        await page.Locator("#localsearch-input").FillAsync("archive");
        await page.Locator("a.result", new() { HasText = "Installation" }).ClickAsync();
        await ReloadAsync(page, $"{origin}/guide/install#installation", "Installation");

        tab.ExpectedErrors.Add("status of 404");
        foreach (var missing in new[] { "/guide/removed", "/assets/" })
        {
            Assert.Equal(404, (await page.GotoAsync(origin + missing))!.Status);
            await Expect(page.Locator("h1")).ToHaveTextAsync("PAGE NOT FOUND");
        }
    }

    /// <summary>Expects a page, and expects it again when the gateway has to answer its URL.</summary>
    private static async Task ReloadAsync(IPage page, string url, string heading)
    {
        await Expect(page.Locator("h1")).ToContainTextAsync(heading);
        await Expect(page).ToHaveURLAsync(url);
        Assert.Equal(200, (await page.ReloadAsync())!.Status);
        await Expect(page.Locator("h1")).ToContainTextAsync(heading);
        Assert.Equal(url, page.Url);
    }

    /// <summary>Builds and publishes a site with two copies, and returns its origin on the third peer.</summary>
    private async Task<string> PublishAsync(string generator, string name)
    {
        using var built = new TemporaryFiles();
        await NpmInstaller.EnsureAsync(Sources);
        var (code, log) = await PublishedPrograms.RunAsync(
            Path.Combine(Sources, "node_modules", ".bin", generator), ["build", name, "--outDir", built.Root], Sources);
        Assert.True(code == 0, log);

        await sites.RunCtlAsync(sites.AdminKey, "sites", "add", "--host", $"{name}.test", "--rmin", "2", "--rmax", "2", name);
        var output = await sites.RunCtlAsync(sites.AdminKey, "sites", "publish", name, built.Root);
        Assert.Contains($"of {name} is live", output);
        Assert.DoesNotContain("warning", output, StringComparison.OrdinalIgnoreCase);
        await sites.WaitForPageAsync(name, "200 <!");

        var cid = (string)(await sites.Peer.CallAsync("SiteService/GetSite", new { name }))["served"]!["cid"]!;
        var pin = await sites.Peer.Http.GetStringAsync(new Uri($"allocations/{cid}", UriKind.Relative));
        var reader = Assert.Single(sites.Cluster.Members, member => !pin.Contains(member.Id));
        return $"http://{name}.test:{new Uri(reader.Peer.Gateway).Port}";
    }
}
