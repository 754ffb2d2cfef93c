using Cluster.Consensus.Replication;

namespace Cluster.Consensus.Tests.RaftReplication;

[Trait("Category", "Slow")]
public sealed class LocalPinReadsTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_peer_without_a_majority_answers_only_for_the_pins_that_it_knows(bool wasLeader)
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        var leader = cluster.Leader;
        var survivor = cluster.Single(peer => (peer == leader) == wasLeader);
        await cluster.Single(peer => peer != survivor).StopAsync();
        var reads = new LocalPinReads(survivor.Consensus);
        using var ended = new CancellationTokenSource();

        var unknown = reads.SynchronizeAsync([TestPeer.Cid(0), TestPeer.Cid(1)], ended.Token).AsTask();
        await reads.SynchronizeAsync([TestPeer.Cid(0)], ended.Token);

        await ended.CancelAsync();
        Assert.True(await Record.ExceptionAsync(() => unknown) is OperationCanceledException or ClusterException);
    }

    [Fact]
    public async Task A_peer_without_a_majority_does_not_say_that_something_is_missing()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        await cluster[1].StopAsync();
        await cluster.RestartAsync(cluster[0], static options => options);
        var reads = new LocalPinReads(cluster[0].Consensus);
        var missed = new TaskCompletionSource();
        Assert.Equal(Freshness.MayLag, await reads.ReadAsync(Task.FromResult, CancellationToken.None));

        var reading = reads.ReadAsync(
            freshness => freshness == Freshness.MayLag && missed.TrySetResult()
                ? throw ClusterException.NotPinned()
                : Task.FromResult(freshness),
            CancellationToken.None);
        await missed.Task;
        await cluster.StartAsync(cluster[1]);

        Assert.Equal(Freshness.Current, await reading);
    }

    [Fact]
    public async Task A_peer_with_a_majority_sees_the_unpin_of_another()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        var leader = cluster.Leader;
        var follower = cluster.First(peer => peer != leader);

        await leader.UnpinAsync(0);
        await new LocalPinReads(follower.Consensus).SynchronizeAsync([TestPeer.Cid(0)], CancellationToken.None);

        Assert.False(follower.Has(0));
    }
}
