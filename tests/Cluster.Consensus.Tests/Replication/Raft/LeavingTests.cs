namespace Cluster.Consensus.Tests.RaftReplication;

/// <summary>Tests of a Raft peer that removes itself.</summary>
[Trait("Category", "Slow")]
public sealed class LeavingTests
{
    // Shorter than the minute for which the test peers wait for a leader.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peer_leaves_although_it_loses_its_leader_before_the_answer(bool leads)
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        var leader = cluster.Leader;
        var leaving = cluster.First(peer => peer == leader == leads);
        var others = cluster.Where(peer => peer != leaving).ToArray();

        // A leader logs the removal between its commit and its answer. It is held there until the removed peer has lost it.
        foreach (var peer in others)
        {
            peer.Log.Logged += line =>
            {
                if (line.StartsWith("peer removed from Raft", StringComparison.Ordinal))
                    SpinWait.SpinUntil(() => leaving.Consensus.Leader is null, Timeout);
            };
        }

        using var timeout = new CancellationTokenSource(Timeout);
        await leaving.Consensus.RemovePeerAsync(leaving.Id, timeout.Token);

        Assert.True(leaving.Consensus.IsRemoved);
        await others[0].PinAsync(1);
        Assert.DoesNotContain(leaving.Id, await others[0].Consensus.PeersAsync(timeout.Token));

        // A write that waited for a leader would hold up the rest of the shutdown.
        await Assert.ThrowsAsync<ClusterException>(() => leaving.PinAsync(2).AsTask().WaitAsync(timeout.Token));
    }

    [Fact]
    public async Task A_peer_without_a_majority_does_not_count_as_removed()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        await cluster[1].StopAsync();
        await cluster.RestartAsync(cluster[0], static options => options with { WaitForLeader = TimeSpan.FromSeconds(1) });

        await Assert.ThrowsAsync<ClusterException>(() => cluster[0].Consensus.RemovePeerAsync(cluster[0].Id, CancellationToken.None));

        Assert.False(cluster[0].Consensus.IsRemoved);
    }
}
