using System.Text.Json.Nodes;

namespace Cluster.WebConsole.Tests;

[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class AppearanceTests(ClusterFixture fixture) : IClassFixture<ClusterFixture>
{
    private readonly List<string> _faults = [];

    private ConsoleTab Tab => fixture.Tab;

    [BrowserFact]
    public async Task Every_page_passes_axe_when_empty_healthy_and_in_trouble()
    {
        var (cluster, members) = (fixture.Cluster, fixture.Cluster.Members);
        await Tab.SeeAsync("No pins yet. Drop a file on this page, or pin a CID.");
        await VisitAsync("empty", "", "/pins", "/problems", "/peers", "/activity", "/users", "/add");

        var cid = await cluster.StoreAsync("invoices 2026-10", "finance", members[0], members[2]);
        await cluster.StoreAsync("press photos", "media", members[2]);
        await cluster.StoreAsync(new string('W', 120), new string('x', 80), members[0], members[1]);
        await fixture.Peer.UnpinAsync(await cluster.StoreAsync("old backup"));
        var key = await fixture.Peer.CreateUserAsync("alice", "pin", new { maxPins = 100, maxBytes = 20_000_000_000 });
        var readerKey = await fixture.Peer.CreateUserAsync("rita", "read");
        await Tab.ShowAsync("");
        await Tab.SeeAsync("1 pin has only one copy");
        await VisitAsync("healthy", "", "/pins", $"/pins/{cid}");
        await OpenDialogAsync("Share", "Close");
        await VisitContentAsync();
        await VisitUploadsAsync();
        await VisitAsync("healthy", "/peers");
        await OpenDialogAsync("Add a machine", "Close");
        await VisitAsync("healthy", "/problems", "/activity", "/add");
        await VisitAsync("healthy", $"/peers/{members[1].Id}", "/users");
        await OpenDialogAsync("Edit", "Cancel");
        await Tab.PressAsync("New key");
        await OpenDialogAsync("Create key", "Close");

        await VisitRunningJobAsync(members[1].Id);

        await fixture.Peer.PinAsync(ApiCalls.CreateUnreadableCid(), $"name=sensor+log&replication=1&user-allocations={members[0].Id}");
        await members[1].SetStorageMaxAsync("500kB");
        cluster.Separate(LinkState.Cut, members[2]);
        await fixture.Peer.CallAsync("JobService/StartDrain", new { peer = members[1].Id });
        await Tab.ShowAsync("");
        await Tab.SeeAsync("Peer peer3 has been offline");
        await Tab.SeeAsync("2 pins have no available copy");
        await VisitAsync("trouble", "", "/pins", $"/pins/{cid}", "/problems", "/peers", $"/peers/{members[2].Id}", "/activity", "/add");

        await OpenDialogAsync("anna", "Sign out");
        await Tab.Page.Locator(".entrance form").WaitForAsync();
        _faults.AddRange(await Tab.AuditLooksAsync("sign-in"));
        await Tab.SignInAsync(key);
        await VisitAsync("customer", "/pins", "/add");
        await OpenDialogAsync("alice", "Sign out");
        await Tab.SignInAsync(readerKey);
        await VisitAsync("reader", "", "/peers");

        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
        Tab.AssertCleanLog();
    }

    private async Task VisitContentAsync()
    {
        using var files = new TemporaryFiles();
        var site = await files.AddSiteAsync(fixture);
        await VisitAsync("folder", $"/pins/{site}");
        await VisitAsync("text", $"/pins/{site}?path=index.html");
        await VisitAsync("image", $"/pins/{site}?path=img/logo.svg");
        await OpenDialogAsync("Share", "Close", "share-file");
        await Tab.PressAsync("Unpin");
        await Tab.ConfirmAsync("Unpin");
        Tab.ExpectedErrors.Add("status of 404");
        await VisitAsync("removed", "/pins/removed");
        await Tab.LoadAsync();
    }

    private async Task VisitUploadsAsync()
    {
        using var files = new TemporaryFiles();
        await File.WriteAllTextAsync(files.Create("invoice.pdf"), TemporaryFiles.Pdf);
        await Tab.ShowAsync("/add");
        await Tab.ChooseFilesAsync("Choose files", $"{files.Root}/invoice.pdf", files.Create("beach.png"), files.Create("1.json"));
        _faults.AddRange(await Tab.AuditLooksAsync("chosen-add"));
        await Tab.PressAsync("Upload and pin");
        await Tab.SeeAsync("Added 3 pins.");
        _faults.AddRange(await Tab.AuditLooksAsync("added-add"));
        await Tab.PressAsync("invoice.pdf");
        await Tab.Page.Locator("iframe").WaitForAsync();
        _faults.AddRange(await Tab.AuditLooksAsync("pdf-pin"));

        var album = await files.AddAlbumAsync(fixture);
        await Tab.ShowAsync($"/pins/{album}");
        await Expect(Tab.Page.Locator(".tiles img").Nth(2)).ToHaveJSPropertyAsync("naturalWidth", 120);
        await VisitAsync("grid", $"/pins/{album}");

        await fixture.Peer.CallAsync("SiteService/CreateSite", new { name = "docs" });
        Tab.ExpectedErrors.Add("status of 404");
        await fixture.Peer.UnpinAsync(album);
        await fixture.Peer.CallAsync("SiteService/PublishSite", new { name = "docs", cid = album });
        await VisitAsync("sites", "/pins");
        await fixture.Peer.CallAsync("SiteService/DeleteSite", new { name = "docs" });
    }

    /// <summary>Real moves and outdated counts of a test last only a moment, so the overview gets prepared ones.</summary>
    private async Task VisitRunningJobAsync(string peer)
    {
        await Tab.Page.RouteAsync("**/GetOverview", async route =>
        {
            var response = await route.FetchAsync();
            var overview = JsonNode.Parse(await response.TextAsync())!;
            overview["countOutdated"] = true;
            overview["jobs"] = JsonNode.Parse($$"""
                [{"type": "JOB_TYPE_DRAIN", "peer": "{{peer}}", "startTime": "2026-01-01T00:00:00Z", "progress": {"remainingPins": "30",
                  "copiedPins": "0", "totalPins": "90", "remainingBytes": "5000000000", "blockedPins": "0", "timeLeft": "720s"} },
                 {"type": "JOB_TYPE_REPAIR", "peer": "", "progress": {"remainingPins": "3", "copiedPins": "0", "totalPins": "9",
                  "remainingBytes": "600000", "blockedPins": "2", "stallTime": "2026-01-01T00:00:00Z"} },
                 {"type": "JOB_TYPE_SCRUB", "peer": "", "progress": {"remainingPins": "1", "totalPins": "1", "remainingBytes": "1000000000",
                  "totalBytes": "4000000000", "blockedPins": "0", "settled": false, "timeLeft": "300s"} }]
                """);
            await route.FulfillAsync(new() { Response = response, Body = overview.ToJsonString() });
        });
        await Tab.ShowAsync("");
        await Tab.SeeAsync("about 12 min left");
        await Expect(Tab.Row("2 pins cannot be repaired")).ToContainTextAsync("No progress for");
        await Expect(Tab.Row("about 5 min left").Locator(".bar > span")).ToHaveAttributeAsync("style", "inline-size: 75%;");
        await Tab.SeeAsync("Out of date: counted");
        await VisitAsync("moving", "");
        await Tab.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.Wait });
    }

    private async Task VisitAsync(string state, params string[] paths)
    {
        foreach (var path in paths)
        {
            await Tab.ShowAsync(path);
            var page = path.Split('?')[0].Split('/') switch
            {
                [_, var list] => list,
                [_, var list, _] => list.TrimEnd('s'),
                _ => "overview",
            };
            _faults.AddRange(await Tab.AuditLooksAsync($"{state}-{page}"));
        }
    }

    private async Task OpenDialogAsync(string open, string close, string? name = null)
    {
        await Tab.PressAsync(open);
        await Tab.Control(close, Tab.Dialog).WaitForAsync();
        _faults.AddRange(await Tab.AuditLooksAsync($"dialog-{name ?? open.Replace(' ', '-')}"));
        await Tab.ConfirmAsync(close);
    }
}
