using Cluster.Contracts.V1;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;
using SpareReason = Cluster.Contracts.Api.V1.SpareReason;

namespace Cluster.Tracker.Tests.Service;

public sealed class SpareListTests
{
    [Fact]
    public async Task A_purge_is_advised_for_removed_content_but_not_for_a_pin_that_has_become_direct()
    {
        await using var peer = await TrackerFixture.OpenAsync(new() { UnpinGrace = TimeSpan.FromHours(1) });
        peer.State.Put(FakeState.PinOf(CidOf(1)), FakeState.PinOf(CidOf(2)));
        await peer.UntilAsync(CidOf(1), TrackerStatus.Pinned);
        await peer.UntilAsync(CidOf(2), TrackerStatus.Pinned);

        peer.State.Put(FakeState.PinOf(CidOf(1), depth: 0));
        await peer.StatusAsync(CidOf(2), peer.State.Remove(CidOf(2)));

        var graces = peer.Spare.Report(1000, default).Groups.Where(group => group.Reason == SpareReason.Grace);
        Assert.Equal(
            [($"{CidOf(1)}", ""), ($"{CidOf(2)}", "ipfs-cluster-ctl pin purge CID")],
            graces.OrderBy(group => group.Command.Length).Select(group => (Assert.Single(group.Cids), group.Command)));
    }
}
