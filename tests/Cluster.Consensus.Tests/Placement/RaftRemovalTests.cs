using Cluster.Consensus.Jobs;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Status;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Consensus.Tests.RaftReplication;
using Cluster.Model;

namespace Cluster.Consensus.Tests.Placement;

public sealed class RaftRemovalTests
{
    [Fact]
    public async Task The_pins_of_a_peer_that_removes_itself_move_and_those_of_the_last_peer_stay()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await Task.WhenAll(cluster.Select(static peer => peer.Consensus.ReadyAsync(default)));
        var leader = cluster.Leader;
        var follower = cluster.Single(peer => peer != leader);
        await using var staying = CreateCore(leader);
        await using var leaving = CreateCore(follower);
        using var server = new PeerRpcServer(leader.Host, new PeerRpcDependencies(
            staying.Consensus, staying.Operations, staying.Tracker, staying.Daemon, staying.SelfPeer, staying.Membership, staying.Status,
            new PinInfoBuilder(staying.SelfPeer, staying.Metrics, staying.Clock), staying.Settings,
            new(staying.Consensus, staying.SelfPeer, staying.Clock)));
        var space = new Metric { Name = "freespace", Peer = leader.Id, Value = "1", Valid = true, Expire = long.MaxValue };
        staying.Metrics.Reset([space, space with { Name = "ping" }]);
        var pin = await staying.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1)) with { Allocations = [follower.Id] });

        await leaving.Membership.RemoveAsync(follower.Id, default, force: true);
        Assert.Equal([leader.Id], staying.State.Find(pin.Cid)!.GetStayingPeers());

        await Assert.ThrowsAsync<ClusterException>(() => staying.Membership.RemoveAsync(leader.Id, default));
        Assert.Empty(new JobStore(staying.Database).List());
        Assert.Equal([leader.Id], staying.State.Find(pin.Cid)!.GetStayingPeers());
    }

    private static TestPeer CreateCore(RaftTestPeer peer) => new(
        new ClusterOptions { AllocateBy = ["freespace"], DisableRepinning = false }, peer.Consensus, peer.Id,
        new RemotePeers(peer.Host, TimeProvider.System, RpcTestPeer.Patient));
}
