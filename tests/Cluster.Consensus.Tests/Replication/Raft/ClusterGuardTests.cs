using Cluster.Consensus.RaftReplication;
using Cluster.Pinset.RaftStore;

namespace Cluster.Consensus.Tests.RaftReplication;

[Trait("Category", "Slow")]
public sealed class ClusterGuardTests
{
    /// <summary>Peer 1 leads the peers 1, 2 and 3, and sends to peer 3. Leader 0 and ID 0 are unknown ones.</summary>
    [Theory]
    [InlineData("blank founder beside an earlier version", 0, 8, 3, new[] { 3 }, true)]
    [InlineData("blank founder of an earlier version", 7, 0, 3, new[] { 3 }, true)]
    [InlineData("blank founder that another peer joined", 0, 8, 0, new[] { 3, 4 }, true)]
    [InlineData("founder restored from when it was alone", 7, 7, 3, new[] { 3 }, true)]
    [InlineData("joining peer", 7, 0, 0, new int[0], false)]
    [InlineData("peer that replays old peersets", 7, 7, 0, new[] { 3 }, false)]
    [InlineData("laggard that missed the leader's join", 0, 7, 0, new[] { 2, 3 }, false)]
    [InlineData("laggard that missed all joins and the ID", 7, 0, 0, new[] { 3, 4, 5 }, false)]
    [InlineData("former leader", 7, 7, 3, new[] { 1, 2, 3 }, false)]
    public void Peersets_show_a_second_cluster(string receiver, uint senderId, uint id, int leader, int[] members, bool isApart)
    {
        var sending = CreateView(senderId, 1, [1, 2, 3]);
        var receiving = CreateView(id, leader, members);
        Assert.True(isApart == RaftClusterGuard.IsApart(TestPeer.Id(1), sending, TestPeer.Id(3), receiving), receiver);
    }

    [Fact]
    public void A_view_has_its_identity_only_for_peers_that_request_it()
    {
        var view = CreateView(7, 1, [1, 2]);
        Assert.Equal($"{TestPeer.Id(1)}|{TestPeer.Id(1)},{TestPeer.Id(2)}", view.Format(withIdentity: false));
        Assert.Equal(RaftIdentity.None, RaftPeerView.Parse(view.Format(withIdentity: false))!.Identity);
        Assert.Equal(view.Identity, RaftPeerView.Parse(view.Format(withIdentity: true))!.Identity);
    }

    [Fact]
    public async Task A_longer_log_of_another_cluster_does_not_remove_a_peer()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        var applied = cluster[0].Consensus.Applied;
        await Task.WhenAll(cluster.Select(static peer => peer.StopAsync()));
        cluster[1].Data.PutAside(1);
        await cluster.RestartAsync(cluster[1], static options => options with { InitPeerset = [] });
        for (var i = 1; i <= applied + 5; i++)
            await cluster[1].PinAsync(i);
        await cluster.RestartAsync(cluster[0], static options => options with { WaitForLeader = TimeSpan.FromMilliseconds(1) });

        var warning = await cluster[0].StartsWithoutLeaderAsync();
        Assert.False(cluster[0].Consensus.IsRemoved);
        Assert.Contains($"{cluster[1].Id}: is in another cluster", warning, StringComparison.Ordinal);
    }

    private static RaftPeerView CreateView(ulong id, int leader, int[] members) =>
        new(leader == 0 ? null : TestPeer.Id(leader), [.. members.Select(TestPeer.Id)]) { Identity = new(id, false, 0, true) };
}
