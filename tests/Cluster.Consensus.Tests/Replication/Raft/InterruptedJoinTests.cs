namespace Cluster.Consensus.Tests.RaftReplication;

[Trait("Category", "Slow")]
public sealed class InterruptedJoinTests
{
    [Fact]
    public async Task A_second_peer_that_stalls_while_it_is_added_elects_the_founder_again()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        var founder = cluster[0];
        await founder.PinAsync(0);
        var joining = await cluster.StartJoiningAsync();

        // An open transaction stops the log at the first entry that it applies, so the new list of members cannot be stored.
        await Task.Factory.StartNew(
            () =>
            {
                using var stall = joining.Consensus.State.Begin();
                AddAndLoseLeadershipAsync(founder, joining).GetAwaiter().GetResult();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        await joining.Consensus.ReadyAsync(CancellationToken.None);
        await joining.PinAsync(1);
        await cluster.HavePinsAsync(2);
    }

    [Fact]
    public async Task A_wiped_peer_does_not_take_the_members_from_a_peer_that_only_asks_for_votes()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        await Task.WhenAll(cluster.Select(static peer => peer.StopAsync()));
        cluster[1].Data.PutAside(1);
        cluster[1].Configure = static options => options with { Joins = true, WaitForLeader = TimeSpan.FromMilliseconds(1) };
        await cluster.StartAsync([.. cluster]);

        await Assert.ThrowsAsync<ClusterException>(() => cluster[1].Consensus.ReadyAsync(CancellationToken.None));
        Assert.Empty(await cluster[1].Consensus.PeersAsync(CancellationToken.None));
        Assert.Null(cluster[0].Consensus.Leader);
    }

    private static async Task AddAndLoseLeadershipAsync(RaftTestPeer founder, RaftTestPeer joining)
    {
        await founder.Consensus.AddPeerAsync(joining.Id, CancellationToken.None);

        // A leader waits two minutes for a member that answers its probes, so the connection has to break as well.
        var lost = Eventually.HoldsAsync(() => founder.Consensus.Leader is null);
        while (await Task.WhenAny(lost, Task.Delay(500)) != lost)
            await founder.Host.DisconnectAsync(joining.Id);
        await lost;
    }
}
