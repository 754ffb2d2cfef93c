using System.Diagnostics;
using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Peering;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Consensus.Users;
using Cluster.Hosting;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.Tests.RaftReplication;

public sealed class StartTests : IDisposable
{
    private static readonly PinStoreOptions KeepsHistory = new() { HistoryTtl = TimeSpan.FromDays(1) };

    private readonly string _folder = Directory.CreateTempSubdirectory("raft-start-").FullName;
    private readonly CapturingLoggerFactory _log = new();

    private RaftDataFolder Data => new(Path.Combine(_folder, "raft"));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_peer_changes_its_cluster_only_while_the_other_one_answers()
    {
        await using var own = await StartClusterAsync(1);
        await using var other = await StartClusterAsync(1);
        var address = GetAddress(other[0]);
        await own[0].StopAsync();
        await other[0].StopAsync();
        Assert.Equal(1ul, await CountPinsAsync(own[0].Data, address));

        await other.StartAsync(other[0]);
        Assert.Equal(0ul, await CountPinsAsync(own[0].Data, GetAddress(other[0])));
        Assert.True(Directory.Exists(own[0].Data.Root + ".old.0"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peer_that_never_had_a_pin_follows_a_first_peer_that_has_no_ID_yet(bool hasId)
    {
        await using var own = await RaftTestCluster.StartAsync(1);
        await using var other = await RaftTestCluster.StartAsync(1);
        await Task.WhenAll(own[0].Consensus.ReadyAsync(default), other[0].Consensus.ReadyAsync(default));
        if (hasId)
            await own[0].UnpinAsync(1);
        Assert.Equal((hasId, 0ul), (own[0].Identity.ClusterId != 0, other[0].Identity.ClusterId));
        await own[0].StopAsync();

        await CountPinsAsync(own[0].Data, GetAddress(other[0]));

        Assert.True(Directory.Exists(own[0].Data.Root + ".old.0"));
    }

    [Fact]
    public async Task A_retired_peer_that_starts_over_takes_no_member_along()
    {
        await using var cluster = await StartClusterAsync(2);
        var retired = cluster.Single(peer => peer != cluster.Leader);
        var staying = cluster.Leader;
        await retired.PinAsync(2);
        await staying.Consensus.RemovePeerAsync(retired.Id, default);
        await Eventually.HoldsAsync(() => !staying.Consensus.IsMember(retired.Id));
        await staying.StopAsync();
        await retired.StopAsync();
        retired.Data.PutAside(1);
        await cluster.RestartAsync(retired, static options => options with { InitPeerset = [] });
        await retired.PinAsync(3);

        Assert.Equal(2ul, await CountPinsAsync(staying.Data, GetAddress(retired)));
    }

    [Fact]
    public async Task A_removed_peer_joins_with_its_data_although_all_members_have_changed()
    {
        await using var cluster = await StartClusterAsync(3);
        var absent = cluster.First(peer => peer != cluster.Leader);
        var founders = cluster.Where(peer => peer != absent).ToArray();
        await absent.StopAsync();
        await founders[0].Consensus.RemovePeerAsync(absent.Id, default);
        var successor = await cluster.StartJoiningAsync();
        await founders[0].Consensus.AddPeerAsync(successor.Id, default);
        await successor.Consensus.ReadyAsync(default);
        foreach (var founder in founders)
        {
            await successor.Consensus.RemovePeerAsync(founder.Id, default);
            await Eventually.HoldsAsync(() => !successor.Consensus.IsMember(founder.Id));
            await founder.StopAsync();
        }

        await successor.PinAsync(2);
        Assert.Equal(1ul, await CountPinsAsync(absent.Data, GetAddress(successor)));
        await cluster.RestartAsync(absent, static options => options with { Joins = true });
        await successor.Consensus.AddPeerAsync(absent.Id, default);
        await absent.HasPinsAsync(2);
    }

    [Theory]
    [InlineData(1, 7, 1, 8, true)]
    [InlineData(3, 7, 2, 8, true)]
    [InlineData(3, 7, 1, 8, false)]
    [InlineData(1, 7, 2, 7, false)]
    [InlineData(1, 7, 1, 0, false)]
    [InlineData(3, 0, 2, 8, true)]
    public void Only_the_ID_of_another_cluster_is_a_reason_to_change(int members, ulong id, int otherMembers, ulong otherId, bool changes)
    {
        Assert.Equal(changes, ClusterChange.IsWanted(View(1, members, id), hasHadPins: true, [View(10, otherMembers, otherId)]));

        static RaftPeerView View(int first, int count, ulong id) =>
            new(null, [.. Enumerable.Range(first, count).Select(TestPeer.Id)]) { Identity = new(id, true, 0, true) };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_start_of_v1_1_6_on_our_data_costs_no_pin(bool joins)
    {
        await UnpackAsync("raft-gone-back");
        Assert.Equal(2ul, await CountPinsAsync(Data, joins ? [Multiaddr.Parse("/ip4/127.0.0.1/tcp/1")] : []));
        Assert.False(Directory.Exists(Data.Root + ".old.1"));
    }

    [Fact]
    public async Task Pins_of_v1_1_6_beside_ours_stop_the_start_and_change_nothing()
    {
        await UnpackAsync("raft-gone-back");
        await UnpackAsync("raft");
        var before = Directory.GetFileSystemEntries(_folder, "*", SearchOption.AllDirectories).Order().ToArray();

        var error = await Assert.ThrowsAsync<StartupException>(() => CountPinsAsync(Data));

        Assert.Contains("and beside it 5 pins of IPFS Cluster v1.1.6", error.Message);
        Assert.Equal(before, Directory.GetFileSystemEntries(_folder, "*", SearchOption.AllDirectories).Order());
    }

    [Fact]
    public async Task An_import_of_v1_1_6_is_taken_over_although_it_has_no_log_yet()
    {
        await UnpackAsync("raft");
        File.Delete(Path.Combine(Data.Root, "raft.db"));
        Assert.Equal(5ul, await CountPinsAsync(Data));
    }

    [Fact]
    public async Task Removed_pins_outlast_two_imports_and_a_cleanup_but_not_a_purge()
    {
        var state = await OpenAsync(Data);
        using (state.Database)
        {
            Change(state, transaction => transaction.Put(TestPeer.Request(1)));
            Change(state, transaction => transaction.Remove(TestPeer.Cid(1)));
        }

        await OfflineRaftState.ImportAsync(Data, Stream.Null, new StateImportOptions(), 6, default);
        await OfflineRaftState.ImportAsync(Data, Stream.Null, new StateImportOptions(), 6, default);
        Data.PutAside(6);
        state = await OpenAsync(Data);
        using (state.Database)
        {
            Assert.Equal(TestPeer.Cid(1), Assert.Single(ListRemoved(state)).Pin.Cid);
            await CatchUpAsync(state, members: 1);
            state.History.Forget([TestPeer.Cid(1)]);
        }

        state = await OpenAsync(Data);
        using (state.Database)
            Assert.Empty(ListRemoved(state));
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("raft-gone-back")]
    public async Task A_peer_that_joins_reports_its_old_pins_that_the_cluster_lacks(string sample)
    {
        await UnpackAsync(sample);
        var lines = await File.ReadAllLinesAsync(GoldenFiles.GetCommittedPath("files", "folders", sample + ".jsonl"));
        using var export = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        var pins = await StateImport.ReadAsync(export, new StateImportOptions(), default).ToListAsync();
        if (!Data.IsOfVersion1)
            Data.PutAside(6);
        var state = await OpenAsync(Data, Multiaddr.Parse("/ip4/127.0.0.1/tcp/1"));
        using var database = state.Database;
        Change(state, transaction => pins[1..].ForEach(pin => transaction.Put(pin)));

        await CatchUpAsync(state, members: 2);
        await CatchUpAsync(state, members: 2);

        Assert.Contains($"among them: {pins[0].Cid}\n", Assert.Single(_log.Lines, line => line.Text.Contains("lacks 1 pins")).Text);
        var removed = Assert.Single(ListRemoved(state)).Pin;
        Assert.Equal((pins[0].Cid, pins[0].Options.Name), (removed.Cid, removed.Options.Name));
    }

    [Fact]
    public async Task A_peer_that_joins_ends_the_keys_and_users_that_an_older_export_has_revived()
    {
        var time = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
        var alice = new User("alice", UserRole.Admin, time);
        var bob = new User("bob", UserRole.Pin, time);
        var revoked = CreateKey('a');
        var waiting = CreateKey('b');
        var valid = CreateKey('c');
        Model.Pin[] exported = [alice.ToPin(), bob.ToPin(), revoked.ToPin(), waiting.ToPin(), valid.ToPin()];
        Model.Pin[] later = [new KeyRevocation(revoked.FirstId, alice.Name, time).ToPin(), new UserRemoval(bob.Name, time, time).ToPin()];
        var old = await OpenAsync(Data);
        using (old.Database)
        {
            Change(old, transaction => Array.ForEach([.. exported, .. later], record => transaction.Put(record)));
            new PendingRevocations(old).Add(waiting.FirstId, revoker: null, keyId: null);
        }

        Directory.CreateDirectory(Data.Log);
        Data.PutAside(6);
        await using var peer = new TestPeer();
        await peer.Consensus.CommitAsync(Array.ConvertAll(exported, StateOperation.Put), default);

        await CreateWorker(peer, peer.Consensus.State).StepAsync(default);

        var access = peer.Consensus.State.Access.Current;
        Assert.Equal((alice.Name, valid.Id), (Assert.Single(access.Users.Keys), Assert.Single(access.Keys).Id));

        ApiKey CreateKey(char digit) => new(new string(digit, 64), alice.Name, time, time);
    }

    [Fact]
    public async Task Damaged_old_data_stops_no_peer()
    {
        await UnpackAsync("raft-gone-back");
        File.WriteAllText(Path.Combine(Data.State, "CURRENT"), "damaged");
        Data.PutAside(6);
        var state = await OpenAsync(Data);
        using var database = state.Database;

        await CatchUpAsync(state, members: 2);

        Assert.Contains(_log.Lines, line => line.Text.StartsWith($"could not read {Data.Root}.old.0", StringComparison.Ordinal));
        Assert.Empty(Data.ListUnread(6));
    }

    private static async Task<RaftTestCluster> StartClusterAsync(int peers)
    {
        var cluster = await RaftTestCluster.StartAsync(peers);
        await cluster[0].PinAsync(1);
        await cluster.HavePinsAsync(1);
        return cluster;
    }

    private static Multiaddr GetAddress(RaftTestPeer peer) => peer.Host.ListenAddresses[0].WithPeer(peer.Id);

    private static IEnumerable<Pinset.History.RemovedPin> ListRemoved(PinStore state) =>
        state.History.List(TimeSpan.FromDays(1)).SelectMany(static page => page);

    private static void Change(PinStore state, Action<PinTransaction> change)
    {
        using var transaction = state.Begin();
        change(transaction);
        transaction.Commit(Durability.Synced);
    }

    /// <summary>Lets the worker compare a pinset that stands for that of a cluster.</summary>
    private async Task CatchUpAsync(PinStore state, int members)
    {
        await using var peer = new TestPeer(wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self));
        ((FakePeersetConsensus)peer.Consensus).Members.UnionWith(Enumerable.Range(2, members - 1).Select(TestPeer.Id));
        await CreateWorker(peer, state).StepAsync(default);
    }

    private FormerDataWorker CreateWorker(TestPeer peer, PinStore state) =>
        new(peer.Consensus, peer.Get<BackgroundCommit>(), state, new RaftOptions { Folder = Data }, _log.CreateLogger("raft"));

    private Task<PinStore> OpenAsync(RaftDataFolder folder, params Multiaddr[] bootstrap) =>
        new RaftStart(new RaftOptions { Folder = folder, Joins = bootstrap.Length > 0 }, KeepsHistory, _log.CreateLogger("raft"))
            .OpenAsync(bootstrap, new HostOptions { Key = PrivateKey.GenerateEd25519() }, default);

    private async Task<ulong> CountPinsAsync(RaftDataFolder folder, params Multiaddr[] bootstrap)
    {
        var state = await OpenAsync(folder, bootstrap);
        using var database = state.Database;
        return state.Totals.Count;
    }

    private async Task UnpackAsync(string sample)
    {
        using var tar = Process.Start("tar", ["-xJf", GoldenFiles.GetCommittedPath("files", "folders", sample + ".tar.xz"), "-C", _folder]);
        await tar.WaitForExitAsync();
        Assert.Equal(0, tar.ExitCode);
    }
}
