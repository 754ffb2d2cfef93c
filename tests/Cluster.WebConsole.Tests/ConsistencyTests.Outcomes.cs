namespace Cluster.WebConsole.Tests;

// A report says what has happened.
public sealed partial class ConsistencyTests
{
    [BrowserFact]
    public async Task A_file_and_a_pasted_CID_say_what_an_existing_pin_has_kept_and_what_has_changed()
    {
        const string list = "Or pin content that is already on IPFS";
        using var files = new TemporaryFiles();
        await using var tab = await fixture.OpenAsync("/add");
        await tab.ChooseAsync("Expires", "In 30 days");
        await tab.ChooseFilesAsync("Choose files", files.Create("contract"));
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("contract is pinned.");
        var cid = await tab.Tray.Locator("code").InnerTextAsync();

        await tab.ChooseAsync("Expires", "In 1 day");
        await tab.TypeAsync("Name", "preview");
        await tab.ChooseFilesAsync("Choose files", $"{files.Root}/contract");
        await tab.PressAsync("Upload and pin");
        const string kept = "The content of preview was pinned already as contract. The pin keeps its name. It keeps its later expiry";
        await Expect(tab.Tray).ToContainTextAsync(kept);
        Assert.Empty(await tab.AuditLooksAsync("existing-pin"));
        await tab.PressAsync("Dismiss");

        await tab.TypeAsync("Name", "preview");
        await tab.TypeAsync(list, cid);
        await tab.PressAsync("Pin");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("contract");
        await Expect(tab.Tray).ToContainTextAsync(kept);

        await tab.PressAsync("Add");
        await tab.TypeAsync(list, cid);
        await tab.ChooseAsync("Expires", "Never");
        await tab.PressAsync("Pin");
        await Expect(tab.Tray).ToContainTextAsync("and it now never expires.");
        await Expect(tab.Fact("Expires")).ToHaveTextAsync("Never");

        // One peer never misses a second copy.
        await tab.Page.RouteAsync("**/add?*", route => route.FulfillAsync(
            new() { Body = $$"""[{"cid":"{{cid}}"}]""", Headers = [new("X-Single-Copy", "true")] }));
        await tab.PressAsync("Add");
        await tab.ChooseFilesAsync("Choose files", files.Create("lonely"));
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("Only one copy is stored so far");
    }

    [BrowserFact]
    public async Task An_administrator_edits_and_ends_only_the_own_pin_of_shared_content()
    {
        var cid = InlineCids.Create(154, 1);
        var key = await Peer.CreateUserAsync("karl", "pin");
        await Peer.PinAsync(cid, "name=manual");
        await using var tab = await fixture.OpenAsync($"/pins/{cid}");
        tab.ExpectedErrors.Add("net::ERR_");
        await Expect(await tab.Page.APIRequest.PostAsync($"/pins/{cid}", new() { Headers = [new("Authorization", $"Bearer {key}")] }))
            .ToBeOKAsync();
        await Expect(tab.Fact("Administrator's expiry")).ToHaveTextAsync("Never");

        await tab.PressAsync("Edit");
        await tab.ChooseAsync("Expires", "In 7 days");
        await tab.ConfirmAsync("Save");
        await Expect(tab.Fact("Administrator's expiry").Locator("time")).ToBeVisibleAsync();
        await Expect(tab.Fact("Expires")).ToHaveTextAsync("Never");
        await tab.PressAsync("Edit");
        await tab.SeeAsync("These are your own options.");
        Assert.Empty(await tab.AuditLooksAsync("own-options"));
        await tab.ChooseAsync("Expires", "Never");
        await tab.ConfirmAsync("Save");
        await Expect(tab.Fact("Administrator's expiry")).ToHaveTextAsync("Never");

        // A blind repetition would end the pin of the user.
        await tab.LoseAnswerAsync("**/PinService/BatchDeletePins");
        await tab.PressAsync("Unpin");
        await tab.ConfirmAsync("Unpin");
        await tab.SeeAsync("Unpinned manual.");
        var pin = await Peer.CallAsync("PinService/GetPin", new { cid });
        Assert.Equal("karl false", $"{pin["owners"]![0]} {pin["editable"]}");
    }

    [BrowserFact]
    public async Task A_change_whose_answer_is_lost_is_made_once_and_reported_as_made()
    {
        using var files = new TemporaryFiles();
        await CreateFolderAsync("notes", "first");
        await using var tab = await fixture.OpenAsync("/pins/folder?name=notes");
        tab.ExpectedErrors.AddRange(["net::ERR_", "status of 404"]);

        await tab.LoseAnswerAsync(ChangeUrl);
        await tab.Field("Select first").CheckAsync();
        await tab.PressAsync("Rename");
        await tab.TypeAsync("Name", "second");
        await tab.ConfirmAsync("Rename");
        await tab.SeeAsync("Renamed 1 item.");
        await Expect(tab.Row("Renamed 1 item")).ToBeVisibleAsync();
        await tab.LoseAnswerAsync("**/FolderService/RollBackFolder");
        await tab.PressAsync("Go back to this", tab.Row("Version 2"));
        await tab.ConfirmAsync("Go back");
        await Expect(tab.EntryNames).ToHaveTextAsync(["first"]);
        var history = await Peer.CallAsync("FolderService/ListFolderVersions", new { folder = "notes" });
        Assert.Equal(4, (int)history["folder"]!["versionCount"]!);

        await Peer.CallAsync("SiteService/CreateSite", new { name = "blog" });
        await tab.ShowAsync("/sites/blog");
        await tab.LoseAnswerAsync("**/SiteService/PublishSite", request => request.Contains("endUpload"));
        files.Create("public/index.html");
        await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/public");
        await tab.ConfirmAsync("Publish");
        await tab.SeeAsync("The new version of blog is live.");
        await Expect(tab.Fact("Status")).ToHaveTextAsync("Live");

        var cid = InlineCids.Create(154, 2);
        var created = (DateTimeOffset)(await Peer.CallAsync("PinService/CreatePin", new { cid }))["createTime"]!;
        await tab.ShowAsync($"/pins/{cid}");
        await tab.LoseAnswerAsync("**/PinService/BatchDeletePins");
        await tab.LoseAnswerAsync("**/RemovedPinService/BatchRestorePins");
        await tab.PressAsync("Unpin");
        await tab.ConfirmAsync("Unpin");
        await tab.PressAsync("Undo");
        await Expect(tab.Page.Locator(".toast")).ToContainTextAsync("1 pin");
        await Expect(tab.Tray).ToHaveCountAsync(0);
        var restored = (DateTimeOffset)(await Peer.CallAsync("PinService/GetPin", new { cid }))["createTime"]!;
        Assert.InRange(restored, created.AddSeconds(-1), created);
    }

    [BrowserFact]
    public async Task Restoring_the_last_page_of_removed_pins_leads_to_the_page_before_it()
    {
        var cids = Enumerable.Range(100, 101).Select(static number => InlineCids.Create(154, number)).ToArray();
        var requests = cids.Select(static cid => new { cid, options = new { name = "leaflet" } });
        await Peer.CallAsync("PinService/BatchCreatePins", new { requests });
        await Peer.CallAsync("PinService/BatchDeletePins", new { cids });
        await using var tab = await fixture.OpenAsync("/pins/removed?filter=leaflet");

        await tab.PressAsync("Next");
        await Expect(tab.Row("leaflet")).ToHaveCountAsync(1);
        await tab.Field("Select leaflet").CheckAsync();
        await tab.PressAsync("Restore 1 pin");

        await Expect(tab.Row("leaflet")).ToHaveCountAsync(100);
    }
}
