using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;

namespace Cluster.Consensus.Tests.RaftReplication;

[Trait("Category", "Slow")]
public sealed class ForkTests : IDisposable
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(3));

    public void Dispose() => _timeout.Dispose();

    [Theory]
    [InlineData(1)] // the log of the new leader is the shorter one
    [InlineData(6)]
    [InlineData(40)] // it no longer reaches back to the fork
    public async Task A_member_with_other_commits_than_the_leader_keeps_its_pinset_and_stays_out(int laterPins)
    {
        await using var cluster = await ForkAsync(laterPins);
        var forked = cluster[0];
        var other = cluster[1];
        await cluster.StartAsync(forked);

        await forked.Log.LineWithAsync(RaftNode.ForkExplanation, _timeout.Token);
        await other.Log.LineWithAsync($"the Raft log has forked: {forked.Id}", _timeout.Token);
        var commit = await Assert.ThrowsAsync<ClusterException>(() => forked.PinAsync(9).AsTask());
        var read = await Assert.ThrowsAsync<ClusterException>(() => forked.Consensus.SynchronizeAsync(_timeout.Token).AsTask());
        Assert.All([commit, read], static error => Assert.Equal(RaftNode.ForkExplanation, error.Message));
        await other.UnpinAsync(0);
        Assert.Equal([0, 1, 2, 3], Enumerable.Range(0, 100).Where(forked.Has));
        Assert.Null(forked.Consensus.Leader);
        Assert.False(other.Consensus.IsMember(forked.Id));
        Assert.Equal(Freshness.MayLag, await forked.Consensus.SynchronizeForReadAsync(_timeout.Token));

        await forked.Consensus.CleanAsync(_timeout.Token);
        await cluster.RestartAsync(forked, static options => options with { Joins = true });
        foreach (var member in cluster.Skip(1))
            await member.Host.DialAsync(forked.Id, forked.Host.ListenAddresses, _timeout.Token);
        await other.Consensus.AddPeerAsync(forked.Id, _timeout.Token);
        await forked.Consensus.ReadyAsync(_timeout.Token);
        Assert.Equal(Enumerable.Range(10, laterPins), Enumerable.Range(0, 100).Where(forked.Has));
    }

    [Fact]
    public async Task The_whole_pinset_of_a_forked_log_is_not_fetched()
    {
        await using var cluster = await ForkAsync(6);
        await cluster[0].ListenAsync();
        cluster[0].Introduce(cluster[1]);
        await cluster[0].Consensus.ShutdownAsync(_timeout.Token);

        var state = new RaftStateMachine(cluster[0].Consensus.State, static error => Assert.Fail(error.Message));
        using var protocol = new RaftStateProtocol(cluster[0].Host, cluster[0].Consensus.State, state);
        await Assert.ThrowsAsync<RaftForkException>(() => protocol.FetchAsync(cluster[1].Id, _timeout.Token));
        Assert.True(state.HasForked);
    }

    [Fact]
    public async Task A_restored_member_catches_up_if_the_majority_has_lost_nothing()
    {
        await using var cluster = await StartAsync();
        var copy = await CopyDataAsync(cluster, cluster[1]);
        await cluster.RestartAsync(cluster[0], static options => options);
        for (var i = 1; i < 40; i++)
            await cluster[0].PinAsync(i);
        await cluster.HavePinsAsync(40);
        await RestoreAsync(cluster[1], copy);
        await cluster.StartAsync(cluster[1]);

        await cluster[1].PinAsync(40);
        await cluster[1].Consensus.SynchronizeAsync(_timeout.Token);
        await cluster.HavePinsAsync(41);
    }

    private static async Task<RaftTestCluster> StartAsync()
    {
        var cluster = await RaftTestCluster.StartAsync(3, static options => options with { TrailingLogs = 8, SnapshotThreshold = 8 });
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        return cluster;
    }

    /// <summary>Leaves peer 0 stopped with the pins 0 to 3, and the others running with pin 0 and further ones from 10 on.</summary>
    private static async Task<RaftTestCluster> ForkAsync(int laterPins)
    {
        var cluster = await StartAsync();
        await cluster[2].StopAsync();
        var copy = await CopyDataAsync(cluster, cluster[1]);
        for (var i = 1; i <= 3; i++)
            await cluster[0].PinAsync(i);
        await cluster.HavePinsAsync(4);
        await cluster[0].StopAsync();
        await RestoreAsync(cluster[1], copy);
        await cluster.StartAsync(cluster[1], cluster[2]);
        for (var i = 0; i < laterPins; i++)
            await cluster[1].PinAsync(10 + i);
        return cluster;
    }

    private static async Task<string> CopyDataAsync(RaftTestCluster cluster, RaftTestPeer peer)
    {
        await peer.StopAsync();
        var copy = peer.Data.Root + ".copy";
        foreach (var file in Directory.GetFiles(peer.Data.Root, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(peer.Data.Root, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        await cluster.StartAsync(peer);
        return copy;
    }

    private static async Task RestoreAsync(RaftTestPeer peer, string copy)
    {
        await peer.StopAsync();
        Directory.Delete(peer.Data.Root, recursive: true);
        Directory.Move(copy, peer.Data.Root);
    }
}
