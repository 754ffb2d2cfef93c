using Cluster.Consensus.Replication;
using Cluster.Model;

namespace Cluster.Consensus.Tests.RaftReplication;

[Trait("Category", "Slow")]
public sealed class ReplicationTests
{
    [Fact]
    public async Task A_pin_through_any_peer_is_on_all_of_them()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        for (var i = 0; i < 3; i++)
            await cluster[i].PinAsync(i);
        await cluster.HavePinsAsync(3);
        Assert.Single(cluster.Select(static peer => peer.Consensus.Leader).Distinct());
    }

    [Fact]
    public async Task Concurrent_pins_share_entries()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        await cluster[0].PinAsync(0);
        var before = cluster[0].Consensus.Applied;
        await Task.WhenAll(Enumerable.Range(1, 2000).Select(i => cluster[0].PinAsync(i).AsTask()));
        await cluster.HavePinsAsync(2001);
        Assert.InRange(cluster[0].Consensus.Applied - before, 1, 500);
    }

    [Fact]
    public async Task Another_peer_leads_when_the_leader_stops_and_it_catches_up_later()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[0].PinAsync(0);
        var leader = cluster.Leader;
        await leader.StopAsync();
        var others = cluster.Where(peer => peer != leader).ToArray();
        await others[0].PinAsync(1);
        await others[1].UnpinAsync(0);
        await cluster.StartAsync(leader);
        await leader.PinAsync(2);
        await cluster.HavePinsAsync(2);
        Assert.All(cluster, static peer => Assert.True(!peer.Has(0) && peer.Has(1) && peer.Has(2)));
    }

    [Fact]
    public async Task All_peers_continue_after_a_restart_without_repeating_entries()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        for (var i = 0; i < 20; i++)
            await cluster[i % 3].PinAsync(i);
        await cluster.HavePinsAsync(20);
        var sequences = cluster.Select(static peer => peer.Consensus.State.Totals.Sequence).ToArray();
        await Task.WhenAll(cluster.Select(static peer => peer.StopAsync()));
        await cluster.StartAsync([.. cluster]);
        await Task.WhenAll(cluster.Select(static peer => peer.Consensus.ReadyAsync(CancellationToken.None)));
        Assert.Equal(sequences, cluster.Select(static peer => peer.Consensus.State.Totals.Sequence));
        await cluster[1].PinAsync(20);
        await cluster.HavePinsAsync(21);
    }

    [Fact]
    public async Task A_peer_that_lags_further_than_the_log_reaches_gets_the_state()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3, static options => options with { TrailingLogs = 64, SnapshotThreshold = 64, MaxAppendEntries = 16 });
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        var late = cluster.First(peer => peer != cluster.Leader);
        await late.StopAsync();
        var present = cluster.First(peer => peer != late);
        await present.UnpinAsync(0);
        for (var i = 1; i <= 400; i++)
            await present.PinAsync(i);
        await cluster.StartAsync(late);
        await late.HasPinsAsync(400);
        Assert.False(late.Has(0));

        // It goes on from there, also after a restart.
        await late.PinAsync(401);
        await late.StopAsync();
        await cluster.StartAsync(late);
        await present.PinAsync(402);
        await cluster.HavePinsAsync(402);
    }

    [Fact]
    public async Task Without_a_majority_a_write_is_refused_in_time()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[1].PinAsync(0);
        await cluster.RestartAsync(cluster[0], static options => options with { WaitForLeader = TimeSpan.FromSeconds(2) });
        await cluster.HavePinsAsync(1);
        await cluster[1].StopAsync();
        await cluster[2].StopAsync();
        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster[0].PinAsync(1).AsTask());
        Assert.StartsWith("timed out waiting for leader: ", error.Message, StringComparison.Ordinal);
        Assert.False(cluster[0].Has(1));
        await cluster.StartAsync(cluster[1]);
        await cluster[1].PinAsync(2);
        await cluster[1].Consensus.SynchronizeAsync(CancellationToken.None);
        Assert.True(cluster[1].Has(2));
    }

    [Fact]
    public async Task One_of_two_peers_takes_pins_again_when_the_other_one_is_back()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        // Only the peer whose pin is to fail is impatient, and not during the first election.
        await cluster.RestartAsync(cluster[0], static options => options with { WaitForLeader = TimeSpan.FromSeconds(5) });
        await cluster[1].Consensus.SynchronizeAsync(CancellationToken.None);
        await cluster.HavePinsAsync(1);
        await cluster[1].StopAsync();
        await Assert.ThrowsAsync<ClusterException>(() => cluster[0].PinAsync(1).AsTask());
        await cluster.StartAsync(cluster[1]);
        await cluster[1].Consensus.ReadyAsync(CancellationToken.None);
        await cluster[0].PinAsync(2);
        await cluster[1].Consensus.SynchronizeAsync(CancellationToken.None);
        Assert.True(cluster[1].Has(0) && cluster[1].Has(2));
    }

    [Fact]
    public async Task Requests_of_the_pinning_service_are_settled_alike_everywhere()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[0].PinAsync(1);
        await cluster[1].Consensus.CommitAsync([StateOperation.Review(TestPeer.Cid(1), GoTime.FromUnix(1_700_000_000))], CancellationToken.None);
        await cluster[2].PinAsync(2);
        await cluster.HavePinsAsync(2);
    }
}
