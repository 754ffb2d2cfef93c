namespace Cluster.WebConsole.Tests;

public sealed partial class ConsistencyTests
{
    [BrowserFact]
    public async Task A_cluster_that_has_never_been_backed_up_says_so_until_it_is()
    {
        using var files = new TemporaryFiles();
        await fixture.Cluster.StoreAsync("deeds");
        await using var tab = await fixture.OpenAsync("");
        var notice = tab.Page.Locator(".notice", new() { HasText = "This cluster has never been backed up." });
        await Expect(notice.Locator("code")).ToHaveTextAsync("ipfs-cluster-ctl backup create DIRECTORY");
        Assert.Empty(await tab.AuditLooksAsync("no-backup"));

        var (code, output) = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl,
            ["--host", $"/ip4/127.0.0.1/tcp/{Peer.RestPort}", "--key", fixture.AdminKey, "backup", "create", $"{files.Root}/backup"]);

        // Other tests leave pins whose content no peer can send.
        Assert.True(code is 0 or 3, output);
        await Expect(tab.Fact("Last complete backup")).ToBeVisibleAsync();
        await Expect(notice).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task The_focus_stays_on_the_page_after_an_unpin_and_the_removed_pins_can_be_purged()
    {
        var (first, second) = (await fixture.Cluster.StoreAsync("scrap 1"), await fixture.Cluster.StoreAsync("scrap 2"));
        await using var tab = await fixture.OpenAsync($"/pins/{first}");
        tab.ExpectedErrors.Add("status of 404");
        var heading = tab.Page.Locator("main h1");

        await tab.PressAsync("Unpin");
        await tab.ConfirmAsync("Unpin");
        await Expect(tab.Control("Restore")).ToBeVisibleAsync();
        await Expect(heading).ToBeFocusedAsync();
        await tab.PressAsync("Purge");
        await tab.ConfirmAsync("Purge");
        await Expect(tab.Control("Pin this CID")).ToBeVisibleAsync();
        await Expect(heading).ToBeFocusedAsync();

        await tab.ShowAsync("/pins?query=scrap");
        await tab.PressAsync(tab.Field("Select scrap 2"));
        await tab.PressAsync("Unpin");
        await tab.ConfirmAsync("Unpin");
        await Expect(heading).ToBeFocusedAsync();

        await tab.ShowAsync("/pins/removed?filter=scrap");
        await Expect(tab.Page.Locator("tbody a")).ToHaveTextAsync(["scrap 2"]);
        await tab.PressAsync(tab.Field("Select scrap 2"));
        await tab.PressAsync("Purge");
        await tab.SeeAsync("Purge 1 pin?");
        Assert.Empty(await tab.AuditLooksAsync("purge"));
        await tab.ConfirmAsync("Purge");
        await tab.SeeAsync("No removed pin matches this filter.");
        Assert.Empty((await Peer.CallAsync("RemovedPinService/ListRemovedPins", new { query = second }))["removedPins"]!.AsArray());
    }

    [BrowserFact]
    public async Task A_refused_upload_is_explained_with_its_facts_and_without_a_command()
    {
        using var files = new TemporaryFiles();
        var key = await Peer.CreateUserAsync("jana", "pin", new { maxBytes = 1000 });
        await using var tab = await fixture.OpenAsync("/add", key);
        tab.ExpectedErrors.Add("status of 403");
        await tab.ChooseFilesAsync("Choose files", files.Create("a.bin", 700));
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("a.bin is pinned.");

        // Only the peer can tell that this file does not repeat the first.
        await tab.ChooseFilesAsync("Choose files", files.Create("b.bin", 700));
        await tab.PressAsync("Upload and pin");

        await tab.SeeAsync("This does not fit into the storage limit of jana, which is 1 kB.");
    }
}
