using System.Text;
using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Transfer;
using Cluster.Storage;

namespace Cluster.Consensus.Tests.RaftReplication;

[Trait("Category", "Slow")]
public sealed class IdentityTests : IDisposable
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(3));

    public void Dispose() => _timeout.Dispose();

    [Fact]
    public async Task A_blank_founder_stays_apart_until_it_is_cleaned_and_joins()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1, Patient);
        var founder = cluster[0];
        await JoinAsync(cluster);
        await JoinAsync(cluster);
        await founder.PinAsync(0);
        await cluster.HavePinsAsync(1);
        var identity = founder.Identity;
        await founder.StopAsync();
        founder.Data.PutAside(1);
        await cluster.RestartAsync(founder, static options => options with { InitPeerset = [] });
        await founder.PinAsync(1);
        await cluster[1].PinAsync(2);

        await founder.Log.LineWithAsync("is in another Raft cluster", _timeout.Token);
        foreach (var other in cluster.Skip(1))
        {
            await other.Host.DialAsync(founder.Id, founder.Host.ListenAddresses, _timeout.Token);
            await other.Log.LineWithAsync($"{founder.Id} is in another Raft cluster", _timeout.Token);
            Assert.False(other.Consensus.IsMember(founder.Id));
            await other.Consensus.SynchronizeAsync(_timeout.Token);
            Assert.Equal([0, 2], GetPins(other));
        }

        // A follower that has not noticed the loss yet forwards its pins to the founder.
        var entry = RaftEntry.Join(cluster[1].Id, new RaftWriteId(1, 1), [RaftEntry.Encode(StateOperation.Put(TestPeer.Request(3)))]);
        var response = await RaftCallProtocol.CallAsync(cluster[1].Host, founder.Id, RaftCall.Commit, entry, _timeout.Token);
        Assert.Equal(RaftCallResult.NotLeader, response.Result);
        Assert.Equal([1], GetPins(founder));

        await founder.Consensus.CleanAsync(_timeout.Token);
        await cluster.RestartAsync(founder, static options => options with { Joins = true });
        await cluster[1].Host.DialAsync(founder.Id, founder.Host.ListenAddresses, _timeout.Token);
        await cluster[2].Host.DialAsync(founder.Id, founder.Host.ListenAddresses, _timeout.Token);
        await cluster[1].Consensus.AddPeerAsync(founder.Id, _timeout.Token);
        await founder.Consensus.ReadyAsync(_timeout.Token);
        Assert.Equal([0, 2], GetPins(founder));
        Assert.All(cluster, peer => Assert.Equal(identity, peer.Identity));
    }

    [Fact]
    public async Task A_blank_majority_with_the_same_peerset_leaves_the_survivor_its_pinset()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3, Patient);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        await Task.WhenAll(cluster.Select(static peer => peer.StopAsync()));
        cluster[1].Data.PutAside(1);
        cluster[2].Data.PutAside(1);
        await cluster.StartAsync(cluster[1], cluster[2]);
        for (var i = 1; i < 6; i++)
            await cluster[1].PinAsync(i);
        await cluster.HavePinsAsync(5);

        await cluster.StartAsync(cluster[0]);
        await cluster[0].Log.LineWithAsync("is in another Raft cluster", _timeout.Token);
        await cluster[1].UnpinAsync(0);
        Assert.Equal([0], GetPins(cluster[0]));
        Assert.Equal([1, 2, 3, 4, 5], GetPins(cluster[1]));
        Assert.Null(cluster[0].Consensus.Leader);
    }

    [Fact]
    public async Task Equal_imports_found_a_cluster_and_another_import_stays_apart()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3, Patient);
        await Task.WhenAll(cluster.Select(static peer => peer.StopAsync()));
        foreach (var (peer, pin) in cluster.Zip([0, 0, 1]))
        {
            var export = Encoding.UTF8.GetBytes($$"""{"cid":"{{TestPeer.Cid(pin)}}","type":"pin","max_depth":-1}""");
            await OfflineRaftState.ImportAsync(peer.Data, new MemoryStream(export), new StateImportOptions(), 1, _timeout.Token);
        }

        await cluster.StartAsync([.. cluster]);
        await cluster[0].PinAsync(2);
        await cluster[1].HasPinsAsync(2);
        await cluster[2].Log.LineWithAsync("is in another Raft cluster", _timeout.Token);
        Assert.Equal([0, 2], GetPins(cluster[1]));
        Assert.Equal([1], GetPins(cluster[2]));
    }

    [Fact]
    public async Task A_cluster_without_an_id_gains_one_that_a_laggard_gets_with_the_pinset()
    {
        await using var cluster = await RaftTestCluster.StartAsync(
            3, static options => Patient(options) with { TrailingLogs = 8, SnapshotThreshold = 8 });
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        await Task.WhenAll(cluster.Select(static peer => RemoveIdAsync(peer, rewind: false)));

        await cluster.StartAsync(cluster[0], cluster[1]);
        await cluster[0].Consensus.ReadyAsync(_timeout.Token);
        var identity = cluster[0].Identity;
        Assert.True(identity is { ClusterId: not 0, IsOriginal: false });
        for (var i = 1; i < 40; i++)
            await cluster[0].PinAsync(i);
        await cluster.StartAsync(cluster[2]);
        await cluster.HavePinsAsync(40);
        await cluster[2].Log.LineWithAsync($"Raft cluster ID: {identity.ClusterId:x16}", _timeout.Token);
        Assert.All(cluster, peer => Assert.Equal(identity, peer.Identity));
    }

    [Fact]
    public async Task An_id_that_is_only_in_the_log_after_a_power_failure_is_not_replaced()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1, Patient);
        await cluster[0].PinAsync(0);
        var identity = cluster[0].Identity;
        await RemoveIdAsync(cluster[0], rewind: true);
        await cluster.StartAsync(cluster[0]);
        await cluster[0].PinAsync(1);
        Assert.Equal(identity, cluster[0].Identity);
    }

    [Fact]
    public async Task The_whole_pinset_of_another_cluster_is_not_fetched()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1, Patient);
        var other = await cluster.StartOtherAsync(Patient);
        await cluster[0].PinAsync(0);
        await other.PinAsync(1);
        await other.Consensus.ShutdownAsync(_timeout.Token);

        var state = new RaftStateMachine(other.Consensus.State, static error => Assert.Fail(error.Message));
        using var protocol = new RaftStateProtocol(other.Host, other.Consensus.State, state);
        var error = await Assert.ThrowsAsync<IOException>(() => protocol.FetchAsync(cluster[0].Id, _timeout.Token));
        Assert.Equal("it is the pinset of another Raft cluster", error.Message);
        Assert.False(state.Installer.IsReady(0));
    }

    private static RaftOptions Patient(RaftOptions options) => options with { WaitForLeader = TimeSpan.FromMinutes(2) };

    private static IEnumerable<int> GetPins(RaftTestPeer peer) => Enumerable.Range(0, 10).Where(peer.Has);

    private static async Task RemoveIdAsync(RaftTestPeer peer, bool rewind)
    {
        await peer.StopAsync();
        using var database = Database.Open(peer.Data.State, new DatabaseOptions { Format = PinStore.Format });
        using var batch = new WriteBatch();
        var prefix = PinStore.Open(database).DagKeyPrefix;
        RaftStateRows.Write(batch, prefix, RaftIdentityRows.ClusterOrigin, default);
        if (rewind)
            RaftStateRows.Write(batch, prefix, default);
        database.Write(batch, Durability.Synced);
    }

    private async Task JoinAsync(RaftTestCluster cluster)
    {
        var peer = await cluster.StartOtherAsync(static options => Patient(options) with { Joins = true });
        await cluster[0].Consensus.AddPeerAsync(peer.Id, _timeout.Token);
        await peer.Consensus.ReadyAsync(_timeout.Token);
    }
}
