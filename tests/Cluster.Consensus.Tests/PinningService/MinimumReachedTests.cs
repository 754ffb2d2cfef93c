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

        var filter = new PinningFilter { States = new HashSet<V1.PinningState> { expected } };
        var list = CreateList(local);
        var (count, items) = await list.ListAsync(PinScope.All, filter, 10, default);
        Assert.Equal((1UL, expected), (count, Assert.Single(items).State));
    }

    [Fact]
    public async Task A_silent_holder_makes_a_status_unknown_only_if_no_other_has_the_content()
    {
        var peers = await RpcTestPeer.ClusterAsync(2);
        await using var local = peers[0];
        await using var silent = peers[1];
        var pin = await local.Core.PinAsync(TestPeer.Request(1));
        await local.Core.ForceAsync(pin with { Options = TestPeer.Factors(2, 2), Allocations = [local.Id, silent.Id] });
        silent.Core.Tracker.Failure = new ClusterException(ClusterErrorKind.Unavailable, "the tracker is restarting");
        var (list, failed) = (CreateList(local), new PinningFilter { States = new HashSet<V1.PinningState> { V1.PinningState.Failed } });

        local.Core.Tracker.Known[pin.Cid] = FakePinTracker.Report(pin.Cid, V1.TrackerStatus.Pinned);
        Assert.Equal(0UL, (await list.ListAsync(PinScope.All, failed, 10, default)).Count);

        local.Core.Tracker.Known[pin.Cid] = FakePinTracker.Report(pin.Cid, V1.TrackerStatus.PinError);
        var error = await Assert.ThrowsAsync<ClusterException>(() => list.ListAsync(PinScope.All, failed, 10, default));
        Assert.Equal(ClusterErrorKind.Unavailable, error.Kind);
        var item = Assert.Single((await list.ListAsync(PinScope.All, new(), 10, default)).Items);
        Assert.Equal((V1.PinningState.Queued, true), (item.State, item.Content.IsUnknown));
        Assert.Throws<ClusterException>(() => item.Content.ThrowIfUnknown(pin.Cid));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task A_list_of_pinned_requests_fails_if_a_silent_holder_would_complete_the_minimum(int minimum, bool fails)
    {
        var peers = await RpcTestPeer.ClusterAsync(2);
        await using var local = peers[0];
        await using var silent = peers[1];
        var pin = await local.Core.PinAsync(TestPeer.Request(1));
        await local.Core.ForceAsync(pin with { Options = TestPeer.Factors(minimum, 2), Allocations = [local.Id, silent.Id] });
        silent.Core.Tracker.Failure = new ClusterException(ClusterErrorKind.Unavailable, "the tracker is restarting");
        local.Core.Tracker.Known[pin.Cid] = FakePinTracker.Report(pin.Cid, V1.TrackerStatus.Pinning);

        Assert.Equal(fails, await Record.ExceptionAsync(() => CountAsync(V1.PinningState.Pinned)) is ClusterException);
        Assert.Equal(1UL, await CountAsync(V1.PinningState.Pinned, V1.PinningState.Pinning));
        Assert.Equal(0UL, await CountAsync(V1.PinningState.Failed));

        async Task<ulong> CountAsync(params V1.PinningState[] states) =>
            (await CreateList(local).ListAsync(PinScope.All, new() { States = states.ToHashSet() }, 10, default)).Count;
    }

    private static PinningRequestList CreateList(RpcTestPeer local)
    {
        var (holders, core) = (local.Core.Get<ContentHolders>(), local.Core);
        var unfinished = new UnfinishedContents(local.Consensus, local.Tracker, local.Remote, core.SelfPeer, holders, core.Clock);
        return new PinningRequestList(local.Consensus, local.Status, unfinished, holders, local.Core.Get<ListIndexWorker>());
    }
}
