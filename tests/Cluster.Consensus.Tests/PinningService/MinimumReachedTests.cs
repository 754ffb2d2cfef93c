using Cluster.Consensus.PinningService;
using Cluster.Consensus.Tests.PeerRpc;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PinningService;

public sealed class MinimumReachedTests
{
    [Theory]
    [InlineData(1, true, V1.PinningState.Pinned)]
    [InlineData(2, true, V1.PinningState.Pinning)]
    [InlineData(-1, false, V1.PinningState.Pinned)]
    [InlineData(-1, true, V1.PinningState.Pinning)]
    public async Task A_slow_peer_delays_a_request_only_if_it_is_needed(int minimum, bool isTrusted, V1.PinningState expected)
    {
        var peers = await RpcTestPeer.ClusterAsync(2);
        await using var local = peers[0];
        await using var slow = peers[1];
        if (!isTrusted)
            local.Consensus.Trusted.Remove(slow.Id);
        var pin = await local.Core.PinAsync(TestPeer.Request(1));
        if (minimum > 0)
            await local.Core.ForceAsync(pin with { Options = TestPeer.Factors(minimum, 2), Allocations = [local.Id, slow.Id] });
        local.Core.Tracker.Known[pin.Cid] = FakePinTracker.Report(pin.Cid, V1.TrackerStatus.Pinned);
        slow.Core.Tracker.Known[pin.Cid] = FakePinTracker.Report(pin.Cid, V1.TrackerStatus.Pinning);

        var unfinished = new UnfinishedContents(
            local.Consensus, local.Tracker, local.Remote, local.Core.SelfPeer, local.Core.Metrics, local.Core.Clock);
        var filter = new PinningFilter { States = new HashSet<V1.PinningState> { expected } };
        var list = new PinningRequestList(local.Consensus, local.Status, unfinished, local.Core.Get<ListIndexWorker>());
        var (count, items) = await list.ListAsync(PinScope.All, filter, 10, default);
        Assert.Equal((1UL, expected), (count, Assert.Single(items).State));
    }
}
