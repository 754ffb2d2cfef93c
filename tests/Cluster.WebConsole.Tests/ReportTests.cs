using System.IO.Compression;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.WebConsole.Tests;

/// <summary>The console reports what has happened, gives refusals as answers, and takes typed text as it is meant.</summary>
[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class ReportTests(BrowserFixture browser)
{
    private readonly List<string> _faults = [];

    [BrowserFact]
    public async Task A_Raft_cluster_reports_an_outage_a_rebalance_and_a_retired_peer()
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithMode("raft").WithCopies(2, 2).WithoutRepinning().WithKeys()
            .With(json => json["replicas"]!["release_delay"] = "20s").StartAsync();
        var first = cluster.Members[0];
        var second = cluster.Members[1];
        var third = cluster.Members[2];
        await cluster.StoreAsync("spread", "web", first, second, third);
        var alone = await cluster.StoreAsync("alone", "web", second);
        var removed = await cluster.StoreAsync("old backup", "web", second, third);
        await first.Peer.UnpinAsync(removed);
        await using var tab = await OpenAsync(cluster, first, "");

        // The cluster has two copies for each pin on average.
        await tab.SeeAsync("1 pin has only one copy");
        await tab.SeeAsync("alone is only on peer2");
        _faults.AddRange(await tab.AuditLooksAsync("single-copy"));

        await third.Peer.KillDaemonAsync();
        await SeeRefusalsAsync(tab);
        await third.Peer.StartDaemonAsync();
        await tab.NavigateAsync("Peers");
        await Expect(FindPeer(tab, "peer3")).ToContainTextAsync("Online");
        await first.Peer.WaitAsync("OverviewService/PlanPin", new { minCopies = 3 }, plan => (bool)plan["possible"]!);

        // The job is over at once, because all is balanced but for a move that waits for its confirmation.
        await first.Peer.CallAsync("JobService/StartMove", new { cid = alone, peers = (string[])[third.Id] });
        await first.Peer.CallAsync("JobService/StartRebalance", new { });
        await first.Peer.WaitAsync("JobService/ListJobs", new { }, list => list["jobs"]!.AsArray().Count == 0);
        await Expect(tab.Row("Rebalance").GetByRole(AriaRole.Button)).ToHaveCountAsync(0);
        await Expect(tab.Row("Rebalance")).ToContainTextAsync("1 pin is copied.");
        await tab.PressAsync("Preview rebalance");
        await tab.SeeAsync("1 pin is being moved already.");
        await Expect(tab.Control("Rebalance")).ToBeDisabledAsync();
        await tab.ConfirmAsync("Cancel");

        await first.Peer.CallAsync("PinService/BatchDeletePins", new { cids = await first.Peer.ListAsync("cid") });
        await RetireOwnPeerAsync(tab);

        await using var other = await OpenAsync(cluster, third, "/pins");
        await third.Peer.WaitAsync("EventService/ListEvents", new { types = (string[])["peer.removed"] }, HasEvents);
        await other.NavigateAsync("Activity");
        await other.ChooseAsync("Show", "Peers and jobs");
        string[] events = ["peer3 was down", "The rebalance started", "The drain of peer1 started", "peer1 left the cluster"];
        foreach (var sentence in events)
            await Expect(other.Row(sentence)).ToHaveCountAsync(1);
        await Expect(other.Row("peer1 went offline")).ToHaveCountAsync(0);
        _faults.AddRange(await other.AuditLooksAsync("peers-and-jobs"));

        var cid = await second.Ipfs.AddFileAsync(IpfsContent.CreateFile());
        await third.Peer.PinAsync(cid, $"replication=1&user-allocations={second.Id}");
        await third.Peer.CallAsync("JobService/StartDrain", new { peer = second.Id });
        await second.Peer.KillDaemonAsync();
        await other.NavigateAsync("Peers");
        await Expect(other.Row("Drain of peer2")).ToContainTextAsync("Waiting until the majority of the peers is back");
        _faults.AddRange(await other.AuditLooksAsync("job-waits"));
        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
    }

    [BrowserFact]
    public async Task Searches_ignore_accents_and_typed_text_does_what_it_says()
    {
        await using var cluster = await ClusterBuilder.Peers(1).WithKeys().StartAsync();
        var peer = cluster.Peer;
        var unreadable = new { cid = ApiCalls.CreateUnreadableCid(), options = new { name = "sensor log" } };
        await peer.CallAsync("PinService/CreatePin", unreadable);
        var cid = await cluster.Ipfs.AddFileAsync(IpfsContent.CreateFile());
        var metadata = new Dictionary<string, string> { ["Project"] = "Alpha One", ["team"] = "web", ["team "] = "typo" };
        await peer.CallAsync("PinService/CreatePin", new { cid, options = new { name = "Müller", metadata } });
        await using var tab = await OpenAsync(cluster, cluster.Members[0], "/pins");

        await SearchPinsAndFilesAsync(tab);
        await EditMetadataAsync(tab);
        var edited = (await peer.CallAsync("PinService/GetPin", new { cid }))["metadata"]!.AsObject();
        Assert.Equal(["Project", "stage", "team"], edited.Select(entry => entry.Key).Order(StringComparer.Ordinal));
        await ManageUsersAsync(tab, peer);

        await peer.WaitAsync("EventService/ListEvents", new { types = (string[])["pin.failed"] }, HasEvents);
        await tab.NavigateAsync("Activity");
        await Expect(tab.Row("sensor log failed on peer1")).ToHaveCountAsync(1);
        await Expect(tab.Row("Handed over the content of ida to joe")).ToHaveCountAsync(1);
        _faults.AddRange(await tab.AuditLooksAsync("activity-handover"));
        await tab.TypeAsync("Search by name or CID", cid);
        await Expect(tab.Page.Locator("tbody p")).ToHaveTextAsync(["Edited Müller", "Pinned Müller"]);
        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
    }

    private static bool HasEvents(System.Text.Json.Nodes.JsonNode page) => page["events"]!.AsArray().Count > 0;

    private static ILocator FindPeer(ConsoleTab tab, string name) =>
        tab.Page.Locator("tbody tr", new() { Has = tab.Page.Locator("td:first-child a", new() { HasText = name }) });

    private static async Task EditMetadataAsync(ConsoleTab tab)
    {
        await tab.SearchAsync("muller");
        await tab.Field("Select Müller").CheckAsync();
        await tab.PressAsync("Edit");
        await tab.TypeAsync("Key 1", "stage ");
        await tab.TypeAsync("Value 1", "final");
        await tab.TypeAsync("Metadata keys to remove", "team ");
        await tab.SeeAsync("with its blanks, and keeps");
        await tab.ConfirmAsync("Save");
        await tab.SeeAsync("Edited 1 pin.");
    }

    private static async Task HandOverAfterLateClashAsync(ConsoleTab tab, PeerProcess peer, string[] keys)
    {
        var root = peer.Http.DefaultRequestHeaders.Authorization;
        await CreateFolderAsync(0);
        await tab.PressAsync("Hand over", tab.Row("max").First);
        await tab.ChooseAsync("New owner", "nia");
        await tab.SeeAsync("This hands over 1 pin, 1 folder");

        await CreateFolderAsync(1);
        tab.ExpectedErrors.Add("status of 400");
        await tab.PressAsync("Hand over", tab.Dialog);
        await tab.TypeAsync("New name for docs", "archive");
        await tab.ConfirmAsync("Hand over");

        async Task CreateFolderAsync(int user)
        {
            peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", keys[user]);
            await peer.CallAsync("PinService/CreatePin", new { cid = InlineCids.Create(2, user), options = new { name = "docs" } });
            await peer.CallAsync("FolderService/UpdateFolder", new { folder = "docs", keepVersions = 5 });
            peer.Http.DefaultRequestHeaders.Authorization = root;
        }
    }

    private async Task<ConsoleTab> OpenAsync(LocalCluster cluster, ClusterMember member, string path)
    {
        var tab = await browser.OpenAsync(member.Peer);
        await tab.LoadAsync(path);
        await tab.SignInAsync(cluster.AdminKey);
        return tab;
    }

    private async Task SeeRefusalsAsync(ConsoleTab tab)
    {
        tab.ExpectedErrors.Add("status of 400");
        await tab.NavigateAsync("Peers");
        await Expect(FindPeer(tab, "peer3")).ToContainTextAsync("Offline");
        foreach (var (name, first) in new[] { ("peer1", "No."), ("peer2", "No. 1 pin has no copy on another peer") })
        {
            await tab.PressAsync("Safe to stop?", FindPeer(tab, name));
            await tab.SeeAsync("they need 2 of the 3 peers, and 1 would be left. First start peer3");
            await Expect(tab.Dialog.GetByRole(AriaRole.Alert).Locator("p").First).ToContainTextAsync(first);
            await Expect(tab.Dialog).Not.ToContainTextAsync("Could not load");
            _faults.AddRange(await tab.AuditLooksAsync($"stop-{name}"));
            await tab.ConfirmAsync("Close");
        }

        await tab.NavigateAsync("Users");
        await tab.PressAsync("Suspend");
        await tab.SeeAsync("These peers are offline or too old to check keys: peer3.");
        await tab.SeeAsync("No administrator would have a key that never expires.");
        await Expect(tab.Control("Try again")).ToHaveCountAsync(0);
        _faults.AddRange(await tab.AuditLooksAsync("suspend-refused"));
        await tab.ConfirmAsync("Cancel");

        await tab.ShowAsync("/add");
        await tab.ChooseAsync("Copies", "Custom…");
        await tab.TypeAsync("At least", "3");
        await tab.SeeAsync("Choose fewer copies. peer3 is offline.");

        await tab.ShowAsync("/pins/removed");
        await tab.Field("Select old backup").CheckAsync();
        await tab.PressAsync("Purge");
        await tab.ConfirmAsync("Purge");
        await tab.SeeAsync("peer3 is offline, and may still have the content.");
        await tab.PressAsync("Dismiss");
    }

    private async Task RetireOwnPeerAsync(ConsoleTab tab)
    {
        tab.ExpectedErrors.AddRange(["net::ERR_", "status of 503"]);
        await tab.PressAsync("Drain", FindPeer(tab, "peer1"));
        await tab.ConfirmAsync("Drain");
        await tab.PressAsync("Finish", FindPeer(tab, "peer1"));
        await tab.SeeAsync("This console runs on that peer, and ends with it.");
        await tab.ConfirmAsync("Remove peer");
        await tab.SeeAsync("Peer peer1 was retired, and its console has stopped.");
        await Expect(tab.Page.GetByText("Online")).ToHaveCountAsync(0);
        _faults.AddRange(await tab.AuditLooksAsync("retired"));
    }

    private async Task SearchPinsAndFilesAsync(ConsoleTab tab)
    {
        using var files = new TemporaryFiles();
        files.Create("letters/what?.txt");
        await tab.PressAsync("Add");
        await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/letters");
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("letters is pinned.");

        await tab.SearchAsync("project=alpha");
        await tab.SeeAsync("Metadata is found only by its whole key and value.");
        await tab.SearchAsync("project=alpha one");
        await Expect(tab.PinNames).ToHaveTextAsync(["Müller"]);
        await tab.SearchAsync("what?");
        await tab.SeeAsync("what?.txt");
        await tab.SeeAsync("Only files in folders match.");
        await Expect(tab.Page.GetByText("No pin matches")).ToHaveCountAsync(0);
        _faults.AddRange(await tab.AuditLooksAsync("only-files"));

        await tab.SearchAsync("letters");
        await tab.PressAsync("letters");
        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.PressAsync("Download (.zip)"));
        await tab.SeeAsync("It changes names that Windows forbids");
        await using var archive = await ZipFile.OpenReadAsync(await download.PathAsync());
        Assert.EndsWith("letters/what%3F.txt", archive.Comment);
        _faults.AddRange(await tab.AuditLooksAsync("zip-names"));
    }

    private async Task ManageUsersAsync(ConsoleTab tab, PeerProcess peer)
    {
        await peer.CallAsync("UserService/CreateUser", new { name = "ida", role = "USER_ROLE_PIN" });
        await peer.CallAsync("UserService/CreateUser", new { name = "joe", role = "USER_ROLE_PIN" });
        await peer.CallAsync("UserService/CreateKey", new { user = "joe", label = "old laptop", ttl = "1s" });
        await peer.CallAsync("SiteService/CreateSite", new { name = "blog", owner = "ida" });
        await peer.CallAsync("UserService/UpdateUser", new { name = "ida", role = "USER_ROLE_READ" });
        string[] keys = [await peer.CreateUserAsync("max", "pin"), await peer.CreateUserAsync("nia", "pin")];
        await tab.NavigateAsync("Users");

        await tab.PressAsync("Edit", tab.Row("joe").First);
        await tab.TypeAsync("Storage limit (GB)", "0.0000000001");
        await tab.SeeAsync("A limit cannot be 0");
        await Expect(tab.Control("Save")).ToBeDisabledAsync();
        await tab.ConfirmAsync("Cancel");

        await tab.PressAsync("Hand over", tab.Row("ida"));
        await tab.ChooseAsync("New owner", "joe");
        await tab.SeeAsync("0 pins, 0 folders and 1 site.");
        await tab.ConfirmAsync("Hand over");
        await HandOverAfterLateClashAsync(tab, peer, keys);

        await Expect(tab.Row("old laptop").GetByRole(AriaRole.Button)).ToHaveTextAsync(["New key", "Revoke"]);
        _faults.AddRange(await tab.AuditLooksAsync("expired-key"));
    }
}
