namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    [BrowserFact]
    public async Task A_site_is_created_published_by_a_drop_rolled_back_and_removed()
    {
        using var files = new TemporaryFiles();
        files.Create("first/index.html");
        files.Create("first/img/logo.png");
        files.Create("second/about.html");
        await BeginAsync(InputDevice.Mouse, "/sites");
        await Tab.PressAsync("New site");
        await Tab.TypeAsync("Name", "docs");
        await Tab.TypeAsync("Host names", "docs.example.org");
        await Tab.ConfirmAsync("Save");
        await Tab.SeeAsync("Drop a folder here to publish it");

        await Tab.DropAsync($"{files.Root}/first");
        await Tab.SeeAsync("(2 files, 200 B)");
        await Tab.ConfirmAsync("Publish");
        await Expect(FindRow("Live")).ToHaveCountAsync(1);
        var first = await GetServedAsync();

        await Tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/second");
        await Tab.SeeAsync("There is no index.html");
        await Tab.ConfirmAsync("Publish");
        await Expect(FindRow("Kept")).ToHaveCountAsync(1);
        Assert.NotEqual(first, await GetServedAsync());

        await Tab.PressAsync("Roll back to this", FindRow("Kept"));
        await Expect(FindRow("Live")).ToContainTextAsync("rollback");
        Assert.Equal(first, await GetServedAsync());

        await Tab.NavigateAsync("Pins");
        await Tab.SeeAsync("All pins hold versions of sites");
        await Tab.PressAsync(Tab.Field("Show versions of sites (2)"), "Space");
        await Expect(Tab.PinNames).ToHaveTextAsync(["site docs", "site docs"]);
        Assert.Equal(first, await files.AddWithCtlAsync(fixture, "first"));
        await Tab.NavigateAsync("Pins");
        await Expect(Tab.Field("Show versions of sites (1)")).Not.ToBeCheckedAsync();
        await Expect(Tab.PinNames).ToHaveCountAsync(1);
        await Expect(Tab.Page.Locator(".toolbar > small")).ToHaveTextAsync("1 pin");
        await Tab.ShowAsync("/pins?status=pinned");
        await Expect(Tab.PinNames).ToHaveCountAsync(2);
        await Tab.ShowAsync("/sites/docs");
        await Expect(FindRow("Live")).ToContainTextAsync("2 of 2");
        await Tab.PressAsync(FindRow("Live").Locator($"a[href$='{first}']"));
        await Expect(Tab.Page.Locator(".entries a")).ToHaveTextAsync(["img", "index.html"]);
        await Tab.Page.GoBackAsync();

        // The message about the rollback would cover controls during the audit.
        await Tab.Page.ReloadAsync();
        await Expect(FindRow("Kept")).ToHaveCountAsync(2);
        Assert.Empty(await Tab.AuditLooksAsync("site"));

        await Tab.NavigateAsync("Sites");
        await Tab.SeeAsync("New site");
        Assert.Empty(await Tab.AuditLooksAsync("sites"));
        await Tab.PressAsync("docs", FindRow("Live"));
        await Expect(Tab.Fact("Host names")).ToHaveTextAsync("docs.example.org");

        // The page may ask for the site once more before it is left.
        Tab.ExpectedErrors.Add("status of 404");
        await Tab.PressAsync("Remove");
        await Tab.ConfirmAsync("Remove");
        await Tab.SeeAsync("No sites yet.");
        await Peer.WaitAsync("PinService/ListPins", null, page => page["pins"]!.AsArray().Count == 1);

        async Task<string> GetServedAsync() =>
            (string)(await Peer.CallAsync("SiteService/GetSite", new { name = "docs" }))["served"]!["cid"]!;
    }

    [BrowserFact]
    public async Task A_bad_version_is_explained_and_a_preview_is_made_live_and_guarded_from_an_unpin()
    {
        using var files = new TemporaryFiles();
        files.Create("build/index.html");
        await File.WriteAllTextAsync(files.Create("build/_redirects"), "/old /gone\n/admin/* 200! Role=<b>admin</b>\n");
        await Peer.CallAsync("SiteService/CreateSite", new { name = "shop" });
        await BeginAsync(InputDevice.Mouse, "/sites/shop");
        await Tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/build");
        await Tab.ConfirmAsync("Publish");
        await Expect(FindRow("Rejected")).ToContainTextAsync("_redirects:2: the condition Role is not supported");

        await Tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/build");
        await Tab.TypeAsync("Message", "New <i>prices</i>");
        await Tab.PressAsync(Tab.Field("Publish as a preview, under an address of its own"), "Space");
        await Tab.PressAsync(Tab.Field("Accept unusable lines in _redirects and _headers"), "Space");
        Assert.Empty(await Tab.AuditLooksAsync("site-publish"));
        await Tab.ConfirmAsync("Publish");
        await Tab.PressAsync(FindRow("Preview").Locator("summary"));
        await Expect(FindRow("Preview")).ToContainTextAsync("the target /gone does not exist");
        await Expect(Tab.Fact("Status")).ToHaveTextAsync("Nothing published");
        Assert.Empty(await Tab.AuditLooksAsync("site-preview"));
        await Tab.PressAsync("Make live", FindRow("Preview"));
        await Expect(FindRow("Live")).ToContainTextAsync("New <i>prices</i>");

        var cid = (string)(await Peer.CallAsync("SiteService/GetSite", new { name = "shop" }))["served"]!["cid"]!;
        await Tab.LoadAsync($"/pins/{cid}");
        await Tab.PressAsync("Unpin");
        await Tab.SeeAsync("This is the live content of the site shop");
        await Tab.PressAsync(Tab.Field("Unpin it although it is live"), "Space");
        Tab.ExpectedErrors.Add("status of 404");
        await Tab.ConfirmAsync("Unpin");
        await Tab.LoadAsync("/problems");
        await Tab.SeeAsync("The site shop cannot be served");
        await Peer.CallAsync("SiteService/DeleteSite", new { name = "shop" });
    }

    private ILocator FindRow(string state) =>
        Tab.Page.Locator("tbody tr", new() { Has = Tab.Page.GetByText(state, new() { Exact = true }) });
}
