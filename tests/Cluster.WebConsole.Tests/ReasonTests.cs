using Cluster.EndToEnd.Tests.Content;

namespace Cluster.WebConsole.Tests;

/// <summary>The console puts the peer's reasons into words. Each test takes one small cluster through several situations.</summary>
[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class ReasonTests(BrowserFixture browser)
{
    private readonly List<string> _faults = [];

    [BrowserFact]
    public async Task An_outage_says_what_its_repair_waits_for_and_is_listed_with_its_recovery()
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithCopies(2, 2).StartAsync();
        var (first, second, third) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);

        // Only the IPFS daemon of its holder has these blocks.
        List<string> irreparable = [await second.Ipfs.AddFileAsync(IpfsContent.CreateFile())];
        var options = new { name = "alone", minCopies = 1, preferredPeers = new[] { second.Id } };
        await first.Peer.CallAsync("PinService/CreatePin", new { cid = irreparable[0], options, wait = new { } });
        for (var i = 0; i < 3; i++)
        {
            irreparable.Add(await cluster.StoreAsync("triple", "web", first, second, third));
            await cluster.StoreAsync("pair", "web", first, second);
        }

        await using var tab = await browser.OpenAsync(first.Peer);
        await tab.LoadAsync("/problems");
        await second.Ipfs.StopAsync();

        await tab.SeeAsync("The repair of 3 pins waits for it to return, and otherwise starts in ");
        await tab.SeeAsync("The repair of 3 pins waits for it to return, because no other peer may take a further copy.");
        await tab.SeeAsync("The repair of 1 pin waits for a holder to return, because no online peer has a copy.");
        var degraded = tab.Page.Locator(".card", new() { HasText = "Pins with too few copies" }).Locator("tbody td:first-child");
        await Expect(degraded).ToHaveTextAsync(["pair", "pair", "pair", "triple", "triple", "triple"]);
        _faults.AddRange(await tab.AuditLooksAsync("repair-waits"));
        await tab.NavigateAsync("Peers");
        await tab.SeeAsync("3 pins are waiting to be copied, and 4 cannot be repaired now");
        await tab.NavigateAsync("Problems");

        // Automatic repair gives the pin without a source a new holder, which cannot find the content.
        await second.Peer.KillDaemonAsync();
        await first.Peer.WaitAsync("CopyService/GetCopies", new { cid = irreparable[0] }, pin => pin["copies"]!.AsArray().Count > 1);
        await Expect(degraded).ToHaveTextAsync(["triple", "triple", "triple"]);
        await tab.SeeAsync("The repair of 1 pin waits for a holder to return");
        await Expect(tab.Page.GetByText("are fetching")).ToHaveCountAsync(0);

        await first.Peer.CallAsync("PinService/BatchDeletePins", new { cids = irreparable });
        await WaitForEventAsync(first, "peer.replaced");
        await tab.NavigateAsync("Activity");
        await tab.ChooseAsync("Show", "Errors");
        await Expect(tab.Row("Peer peer2 went offline with copies of 7 pins")).ToHaveCountAsync(1);
        await Expect(tab.Row("The 7 pins of peer peer2 have enough copies again")).ToHaveCountAsync(1);
        _faults.AddRange(await tab.AuditLooksAsync("outage"));
        Assert.Empty(_faults);
    }

    [BrowserFact]
    public async Task A_maintenance_a_full_peer_and_a_drain_are_explained_and_found_under_Activity()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithCopies(1, 1).WithoutRepinning()
            .With(json => (json["replicas"]!["release_delay"], json["cluster"]!["pin_recover_interval"]) = ("20s", "1h")).StartAsync();
        await using var tab = await browser.OpenAsync(cluster.Peer);
        await cluster.Peer.PinAsync(await cluster.Ipfs.AddFileAsync([1, 2, 3]), "name=flyer&expire-in=5s");

        await AskToStopBesideMaintenanceAsync(cluster, tab);
        await RepairOnFullPeerAsync(cluster, tab);
        await DrainAsync(cluster, tab);

        await WaitForEventAsync(cluster.Members[0], "peer.maintenance_ended");
        await WaitForEventAsync(cluster.Members[0], "peer.removed");
        await tab.NavigateAsync("Activity");
        await tab.SeeAsync("flyer expired");
        await Expect(tab.Row("Unpinned flyer")).ToHaveCountAsync(0);
        await tab.SeeAsync("Peer peer2 went into maintenance until");
        await tab.SeeAsync("The maintenance of peer2 ended");
        await tab.SeeAsync("Peer peer2 left the cluster");
        await Expect(tab.Row("went offline")).ToHaveCountAsync(0);
        await Expect(tab.Row("The repair ended").Locator(".warning")).ToContainTextAsync("1 pin still lacks a copy");
        _faults.AddRange(await tab.AuditLooksAsync("events"));
        await tab.TypeAsync("Search by name or CID", "LEDG");
        await Expect(tab.Page.Locator("tbody p"))
            .ToHaveTextAsync(["Moved ledger off peer2", "Started to move ledger from peer2 to peer1", "Pinned ledger"]);
        Assert.Empty(_faults);
    }

    [BrowserFact]
    public async Task In_Raft_mode_Finish_removes_a_drained_peer_and_refusals_name_no_command()
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithMode("raft").WithCopies(1, 1).WithoutRepinning()
            .With(json => json["consensus"]!["raft"]!["wait_for_leader_timeout"] = "30s").StartAsync();
        var cid = await cluster.StoreAsync("ledger", "web", cluster.Members[2]);
        await using var tab = await browser.OpenAsync(cluster.Peer);
        tab.ExpectedErrors.AddRange(["status of 400", "status of 429", "status of 503"]);
        await tab.LoadAsync("/peers");

        await tab.PressAsync("Drain", FindPeer(tab, "peer3"));
        await tab.ConfirmAsync("Drain");
        await tab.PressAsync("Finish", FindPeer(tab, "peer3"));
        await tab.SeeAsync("Removing it from the cluster stops it");
        await tab.ConfirmAsync("Remove peer");
        await Expect(FindPeer(tab, "peer3")).ToHaveCountAsync(0);
        Assert.Equal(2, (await cluster.Peer.CallAsync("PeerService/ListPeers"))["peers"]!.AsArray().Count);
        Assert.Empty((await cluster.Peer.CallAsync("JobService/ListJobs", new { }))["jobs"]!.AsArray());
        Assert.True(await cluster.Ipfs.HasPinAsync(cid) || await cluster.Members[1].Ipfs.HasPinAsync(cid));

        await cluster.Members[1].SetStorageMaxAsync("1kB");
        await Expect(FindPeer(tab, "peer2")).ToContainTextAsync("Full");
        await cluster.Peer.WaitAsync("OverviewService/PlanPin", new { minCopies = 2 }, plan => !(bool)plan["possible"]!);
        await tab.ShowAsync($"/pins/{await cluster.StoreAsync("draft", "web", cluster.Members[0])}");
        await tab.PressAsync("Edit");
        await tab.ChooseAsync("Copies", "Custom…");
        await tab.TypeAsync("At most", "2");
        await tab.TypeAsync("At least", "2");
        await tab.PressAsync("Save");
        await tab.SeeAsync("peer2 is full. An administrator can purge content under Removed pins");
        await Expect(tab.Dialog).Not.ToContainTextAsync("ipfs gc");
        _faults.AddRange(await tab.AuditLooksAsync("peer-full"));

        await cluster.Members[1].Peer.KillDaemonAsync();
        await tab.PressAsync("View peers");
        await tab.PressAsync("Remove peer", FindPeer(tab, "peer2"));
        await tab.PressAsync("Remove peer", tab.Dialog);
        await tab.SeeAsync("Changes need a majority of the peers");
        _faults.AddRange(await tab.AuditLooksAsync("no-majority"));
        Assert.Empty(_faults);
    }

    private static Task WaitForEventAsync(ClusterMember member, string type) =>
        member.Peer.WaitAsync("EventService/ListEvents", new { types = new[] { type } }, page => page["events"]!.AsArray().Count > 0);

    private static ILocator FindPeer(ConsoleTab tab, string name) => tab.Row("Safe to stop?").Filter(new() { HasText = name });

    private async Task AskToStopBesideMaintenanceAsync(LocalCluster cluster, ConsoleTab tab)
    {
        var cid = await cluster.StoreAsync("report", "web", [.. cluster.Members]);
        await cluster.Peer.WaitAsync("EventService/ListEvents", new { name = "flyer" }, page => page.ToJsonString().Contains("expired"));
        await cluster.SamePinsetAsync(BrowserFixture.Timeout);
        await cluster.Peer.CallAsync("JobService/StartMaintenance", new { peer = cluster.Members[1].Id, duration = "3600s" });
        await tab.LoadAsync("/peers");

        await tab.PressAsync("Safe to stop?", FindPeer(tab, "peer1"));
        await tab.SeeAsync("Peer peer2 has the other copy, but is in maintenance until");
        await Expect(tab.Dialog).Not.ToContainTextAsync("Drain");
        _faults.AddRange(await tab.AuditLooksAsync("stop-check"));
        await tab.ConfirmAsync("Close");
        await tab.PressAsync("End maintenance");
        await Expect(tab.Control("End maintenance")).ToHaveCountAsync(0);
        await cluster.Peer.UnpinAsync(cid);
    }

    private async Task RepairOnFullPeerAsync(LocalCluster cluster, ConsoleTab tab)
    {
        await cluster.Members[1].SetStorageMaxAsync("1kB");
        await tab.NavigateAsync("Problems");
        await tab.SeeAsync("of 1 kB) and accepts no new pins.");
        var cid = await cluster.Ipfs.AddFileAsync(IpfsContent.CreateFile());
        await cluster.Peer.PinAsync(cid, "name=everywhere&replication=-1");
        await cluster.Peer.WaitAsync("JobService/GetRepair", null, plan => (string?)plan["blocked"] == "1");

        await tab.PressAsync("Repair now");
        await tab.SeeAsync("1 pin cannot be repaired");
        await tab.SeeAsync("Peer peer2 has too little free capacity for its copy.");
        await Expect(tab.Dialog).ToContainTextAsync("everywhere");
        await Expect(tab.Control("Repair")).ToBeDisabledAsync();
        _faults.AddRange(await tab.AuditLooksAsync("repair-blocked"));
        await tab.ConfirmAsync("Cancel");

        await cluster.Peer.CallAsync("JobService/StartRepair", new { });
        await cluster.Peer.WaitAsync("EventService/ListEvents", new { types = (string[])["job.ended"] }, page =>
            page["events"]!.AsArray().Any(each => (string?)each!["job"] == "repair"));
        await cluster.Peer.UnpinAsync(cid);
        await cluster.Members[1].SetStorageMaxAsync("10GB");
        await cluster.Peer.WaitAsync("OverviewService/PlanPin", new { minCopies = 2 }, plan => (bool)plan["possible"]!);
    }

    private async Task DrainAsync(LocalCluster cluster, ConsoleTab tab)
    {
        await cluster.StoreAsync("ledger", "web", cluster.Members[1]);
        await tab.NavigateAsync("Peers");
        await tab.PressAsync("Add a machine");
        await tab.SeeAsync("choose Preview rebalance");
        await tab.ConfirmAsync("Close");

        var row = FindPeer(tab, "peer2");
        await tab.PressAsync("Drain", row);
        await tab.ConfirmAsync("Drain");
        await Expect(row).ToContainTextAsync("Draining, waiting for confirmations");
        await tab.SeeAsync("1 pin is copied.");
        _faults.AddRange(await tab.AuditLooksAsync("confirming"));

        await tab.PressAsync("Finish", row);
        await tab.SeeAsync("Stop the peer on its machine");
        await Expect(tab.Control("Finish")).ToBeDisabledAsync();
        _faults.AddRange(await tab.AuditLooksAsync("finish"));
        await cluster.Members[1].Peer.StopDaemonAsync();
        await tab.SeeAsync("The peer has left the cluster.");
        await tab.ConfirmAsync("Finish");
        Assert.Empty((await cluster.Peer.CallAsync("JobService/ListJobs", new { }))["jobs"]!.AsArray());
    }
}
