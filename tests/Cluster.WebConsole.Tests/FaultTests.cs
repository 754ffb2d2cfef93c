using Cluster.EndToEnd.Tests.Content;

namespace Cluster.WebConsole.Tests;

[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class FaultTests(ClusterFixture fixture, BrowserFixture browser) : IClassFixture<ClusterFixture>, IAsyncLifetime
{
    private ConsoleTab Tab => fixture.Tab;

    public async ValueTask InitializeAsync() => await fixture.ResetAsync();

    public async ValueTask DisposeAsync()
    {
        await Tab.LoadAsync("/peers");
        Tab.AssertCleanLog();
    }

    [BrowserFact]
    public async Task An_upload_that_a_kill_breaks_off_is_not_pinned_and_can_be_repeated()
    {
        using var files = new TemporaryFiles();
        Tab.ExpectedErrors.AddRange(["net::ERR_", "status of 503"]);
        await Tab.LoadAsync("/add");
        await Tab.ChooseFilesAsync("Choose files", files.Create("video", 20_000_000));
        var session = await Tab.Page.Context.NewCDPSessionAsync(Tab.Page);
        await session.SendAsync("Network.enable");
        await LimitUploadsAsync(100_000);
        await Tab.PressAsync("Upload and pin");
        await Tab.SeeAsync("B/s");

        await fixture.Peer.KillDaemonAsync();
        await Tab.SeeAsync("It was not pinned.");
        await Tab.SeeAsync($"Cannot connect to {fixture.Peer.Rest.Authority}. This page was last updated");
        await LimitUploadsAsync(-1);
        await fixture.Peer.StartDaemonAsync();
        fixture.Peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", fixture.Key);
        await fixture.Cluster.WaitUntilCompleteAsync();
        Assert.Empty(await fixture.Peer.ListAsync());

        await Tab.SeeAsync("Will be stored on 2 peers");
        await Tab.PressAsync("Try again");
        await Tab.SeeAsync("video is pinned.");

        Task LimitUploadsAsync(int bytesPerSecond) => session.SendAsync("Network.emulateNetworkConditions", new()
        {
            ["offline"] = false,
            ["latency"] = 0,
            ["downloadThroughput"] = -1,
            ["uploadThroughput"] = bytesPerSecond,
        });
    }

    [BrowserFact]
    public async Task A_last_copy_is_not_called_enough()
    {
        var members = fixture.Cluster.Members;
        var cid = await members[0].Ipfs.AddFileAsync([1, 2, 3]);
        await fixture.Peer.PinAsync(cid, "replication=-1");
        await Tab.LoadAsync("");
        await Tab.SeeAsync("All pins are fully replicated");

        foreach (var member in members.Skip(1))
            await member.Peer.StopDaemonAsync();

        await Tab.SeeAsync("1 pin is down to one copy");
        await Tab.SeeAsync("drain it, which dismisses it");
        await Expect(Tab.Page.Locator(".health .shares .good")).ToHaveCountAsync(0);
        await Expect(Tab.Page.GetByText("pins have enough copies")).ToHaveCountAsync(0);
        foreach (var member in members.Skip(1))
            await member.Peer.StartDaemonAsync();
        await Tab.SeeAsync("All 3 peers are online");
    }

    [BrowserFact]
    public async Task A_stopped_IPFS_daemon_is_announced_and_its_copy_is_repaired()
    {
        var members = fixture.Cluster.Members;
        await fixture.Cluster.StoreAsync("report", "web", members[0], members[1]);
        await Tab.LoadAsync("/problems");

        await members[1].Ipfs.StopAsync();
        await Tab.SeeAsync("The IPFS daemon of peer peer2 is offline.");
        await Expect(Tab.Page.Locator("#announcer")).ToContainTextAsync("peer2");
        await Expect(Tab.Row("report")).ToContainTextAsync("peer2: offline");
        await Tab.SeeAsync("No repair has been started, and automatic repair is turned off");
        await Tab.PressAsync("Repair now");
        await Tab.ConfirmAsync("Repair");
        await Expect(Tab.Row("report")).ToHaveCountAsync(0);

        await members[1].Ipfs.RestartAsync();
        await fixture.Cluster.ConnectDaemonsAsync();
        await Tab.SeeAsync("All 3 peers are online");
    }

    [BrowserFact]
    public async Task Seven_tabs_share_a_sign_in_and_new_pins_wait_behind_a_button()
    {
        await using var first = await browser.OpenAsync(fixture.Peer);
        await first.LoadAsync("/pins");
        await first.SignInAsync(fixture.Key);
        var context = first.Page.Context;
        while (context.Pages.Count < 7)
        {
            var page = await context.NewPageAsync();
            await page.RunAndWaitForResponseAsync(() => page.GotoAsync("/console/pins"), "**/events?*");
            await Expect(page.GetByText("No pins yet.")).ToBeVisibleAsync();
        }

        await fixture.Cluster.StoreAsync("news");
        foreach (var page in context.Pages)
        {
            await page.GetByText("Show 1 new or changed pin").ClickAsync();
            await Expect(page.Locator("td.pin-name")).ToHaveTextAsync("news");
        }

        await first.PressAsync("anna");
        await first.PressAsync("Sign out");
        foreach (var page in context.Pages)
            await Expect(page.Locator(".entrance form")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task Removed_content_that_waits_for_a_missing_member_is_listed_with_that_reason()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithCopies(1, 1).StartAsync();
        var first = cluster.Members[0];
        var cid = await cluster.StoreAsync("report", "web", first);
        await cluster.Members[1].Peer.StopDaemonAsync();
        await first.Peer.UnpinAsync(cid);
        await first.Peer.WaitAsync("CopyService/CountSpareCopies", new { }, report => report.ToJsonString().Contains("member peer2"));
        await using var tab = await browser.OpenAsync(first.Peer);

        await tab.LoadAsync("/pins");
        await tab.PressAsync("Removed pins");

        await tab.SeeAsync("Copies that wait for deletion");
        await Expect(tab.Row("member peer2 has not")).ToContainTextAsync("peer1");
        await tab.SeeAsync("peer2 is not counted");
    }

    [BrowserFact]
    public async Task A_follower_says_why_it_offers_no_change()
    {
        await using var cluster = await ClusterBuilder.Peers(1).With(json => json["cluster"]!["follower_mode"] = true).StartAsync();
        await using var tab = await browser.OpenAsync(cluster.Members[0].Peer);

        await tab.LoadAsync();

        await tab.SeeAsync("This peer is a follower, so you can view pins here but not change them.");
        await tab.SeeAsync("A follower does not count copies");
        await Expect(tab.Control("Add")).ToHaveCountAsync(0);
    }
}
