using System.Text;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Tests.RaftReplication;

[Trait("Category", "Slow")]
public sealed class MembershipTests
{
    [Fact]
    public async Task A_peer_joins_a_cluster_whose_log_no_longer_has_the_beginning()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1, static options => options with { TrailingLogs = 64, SnapshotThreshold = 64 });
        for (var i = 0; i < 300; i++)
            await cluster[0].PinAsync(i);
        var joining = await cluster.StartJoiningAsync();
        await cluster[0].Consensus.AddPeerAsync(joining.Id, CancellationToken.None);
        await joining.Consensus.ReadyAsync(CancellationToken.None);
        Assert.Equal(300UL, joining.Consensus.State.Totals.Count);
        Assert.Equal(2, (await joining.Consensus.PeersAsync(CancellationToken.None)).Count);
        await joining.PinAsync(300);
        Assert.True(cluster[0].Has(300));
    }

    [Fact]
    public async Task A_member_with_an_empty_log_stays_one_without_bootstrap()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        var joined = await cluster.StartJoiningAsync();
        await cluster[0].Consensus.AddPeerAsync(joined.Id, CancellationToken.None);
        await joined.Consensus.ReadyAsync(CancellationToken.None);

        // As after it got the whole pinset. A founder who was never elected leads in term 0.
        var last = cluster[0].Consensus.Applied;
        Assert.Equal(0, joined.Consensus.Term);
        await joined.StopAsync();
        using (var database = Database.Open(joined.Data.State, new DatabaseOptions { Format = PinStore.Format }))
        {
            using var batch = new WriteBatch();
            RaftStateRows.Write(batch, PinStore.Open(database).DagKeyPrefix, new RaftPosition(last, last, 0));
            database.Write(batch, Durability.Synced);
        }

        await cluster.RestartAsync(joined, static options => options with { Joins = false, InitPeerset = [] });
        await joined.Consensus.ReadyAsync(CancellationToken.None);
        Assert.Equal(2, (await joined.Consensus.PeersAsync(CancellationToken.None)).Count);
    }

    [Fact]
    public async Task Peers_that_join_stop_and_return_are_no_errors_in_the_log()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3, static options => options with { TrailingLogs = 64, SnapshotThreshold = 64 });
        for (var i = 0; i < 300; i++)
            await cluster[0].PinAsync(i);
        var joining = await cluster.StartJoiningAsync();
        await cluster[0].Consensus.AddPeerAsync(joining.Id, CancellationToken.None);
        await joining.Consensus.ReadyAsync(CancellationToken.None);
        var leader = cluster.Leader;
        await leader.StopAsync();
        await joining.PinAsync(300);
        await cluster.StartAsync(leader);
        await cluster.HavePinsAsync(301);
        Assert.DoesNotContain(cluster.SelectMany(static peer => peer.LibraryLog.Lines.Concat(peer.Log.Lines)), static line => line.Level >= LogLevel.Error);
    }

    [Fact]
    public async Task A_first_member_that_lost_its_data_can_join_again()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        for (var i = 0; i < 5; i++)
            await cluster[0].PinAsync(i);
        await cluster[2].StopAsync();
        cluster[2].Data.PutAside(1);
        await cluster.RestartAsync(cluster[2], static options => options with { InitPeerset = [], Joins = true });
        await cluster[0].Consensus.AddPeerAsync(cluster[2].Id, CancellationToken.None);
        await cluster[2].Consensus.ReadyAsync(CancellationToken.None);
        await cluster[2].PinAsync(5);
        await cluster.HavePinsAsync(6);
        Assert.Equal(3, (await cluster[2].Consensus.PeersAsync(CancellationToken.None)).Count);
        Assert.False(cluster[2].Consensus.IsRemoved);
    }

    [Fact]
    public async Task A_removed_peer_learns_it_and_the_others_go_on()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[0].PinAsync(0);
        var removed = cluster.First(peer => peer != cluster.Leader);
        await removed.Consensus.RemovePeerAsync(removed.Id, CancellationToken.None);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await Eventually.HoldsAsync(async () => !(await removed.Consensus.PeersAsync(limit.Token)).Contains(removed.Id));
        await removed.Consensus.CleanAsync(limit.Token);
        Assert.False(Directory.Exists(Path.Combine(removed.Data.Root, "state")));
        Assert.True(Directory.Exists(Path.Combine(removed.Data.Root + ".old.0", "state")));

        var others = cluster.Where(peer => peer != removed).ToArray();
        await others[0].PinAsync(1);
        await others[1].PinAsync(2);
        Assert.All(await others[0].Consensus.PeersAsync(limit.Token), peer => Assert.NotEqual(removed.Id, peer));
    }

    [Fact]
    public async Task Pins_are_taken_while_a_new_peer_receives_the_pinset()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1, static options => options with { TrailingLogs = 64, SnapshotThreshold = 64 });
        await Task.WhenAll(Enumerable.Range(0, 5000).Select(i => cluster[0].PinAsync(i).AsTask()));
        for (var i = 5000; i < 5200; i++)
            await cluster[0].PinAsync(i);
        var joining = await cluster.StartJoiningAsync();
        var adding = cluster[0].Consensus.AddPeerAsync(joining.Id, CancellationToken.None);
        var next = 5200;
        while (!adding.IsCompleted)
            await cluster[0].PinAsync(next++);
        await adding;
        Assert.True(next > 5205, $"only {next - 5200} pins were taken meanwhile");
        await joining.HasPinsAsync((ulong)next);
    }

    [Fact]
    public async Task A_peer_is_removed_although_the_leader_has_just_stopped()
    {
        await using var cluster = await RaftTestCluster.StartAsync(5);
        await cluster[0].PinAsync(0);
        var leader = cluster.Leader;
        var others = cluster.Where(peer => peer != leader).ToArray();
        await leader.StopAsync();
        await others[0].Consensus.RemovePeerAsync(others[1].Id, CancellationToken.None);
        await others[1].StopAsync();
        await others[2].PinAsync(1);
        await cluster.HavePinsAsync(2);
        Assert.Equal(4, (await others[2].Consensus.PeersAsync(CancellationToken.None)).Count);
    }

    [Fact]
    public async Task The_leader_can_remove_itself_and_the_last_peer_cannot()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        var leader = cluster.Leader;
        var other = cluster.Single(peer => peer != leader);
        await leader.Consensus.RemovePeerAsync(leader.Id, CancellationToken.None);
        await leader.StopAsync();
        await other.PinAsync(1);
        var error = await Assert.ThrowsAsync<ClusterException>(() => other.Consensus.RemovePeerAsync(other.Id, CancellationToken.None));
        Assert.Equal("cannot remove ourselves from a 1-peer cluster", error.Message);
    }

    [Fact]
    public async Task An_imported_pinset_is_what_the_others_get_when_they_join()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        await cluster[0].PinAsync(0);
        await cluster[0].StopAsync();
        var export = string.Concat(Enumerable.Range(1, 5).Select(static i => $$"""{"cid":"{{TestPeer.Cid(i)}}","type":"pin","max_depth":-1}""" + "\n"));
        await OfflineRaftState.ImportAsync(
            cluster[0].Data, new MemoryStream(Encoding.UTF8.GetBytes(export)), new StateImportOptions(), backups: 2, CancellationToken.None);
        await Assert.ThrowsAsync<StateImportException>(() => OfflineRaftState.ImportAsync(
            cluster[0].Data, new MemoryStream("[1]"u8.ToArray()), new StateImportOptions(), backups: 2, CancellationToken.None));

        await cluster.StartAsync(cluster[0]);
        await cluster[0].Consensus.ReadyAsync(CancellationToken.None);
        var joining = await cluster.StartJoiningAsync();
        await cluster[0].Consensus.AddPeerAsync(joining.Id, CancellationToken.None);
        await joining.Consensus.ReadyAsync(CancellationToken.None);
        await joining.PinAsync(6);
        await cluster.HavePinsAsync(6);
        Assert.All(cluster, static peer => Assert.True(!peer.Has(0) && peer.Has(1)));
    }
}
