using Cluster.Contracts.V1;
using Cluster.Tracker.Tests.Operations;

namespace Cluster.Tracker.Tests.Service;

public sealed class ProbeTests
{
    [Fact]
    public async Task A_probe_finds_a_pin_of_the_IPFS_daemon_that_the_index_does_not_know()
    {
        var (held, returned) = (OperationTrackerFixture.CidOf(1), OperationTrackerFixture.CidOf(2));
        await using var tracker = await TrackerFixture.OpenAsync();
        tracker.State.Put(FakeState.PinOf(held));
        await tracker.UntilAsync(held, TrackerStatus.Pinned);
        Assert.False((await tracker.ProbeAsync(returned)).HasPinned);

        tracker.Connector.Pins[returned] = DaemonPin.Recursive;

        // The tracker learns of the daemon's health on a stream of its own.
        await Eventually.HoldsAsync(async () => (await tracker.ProbeAsync(returned)).Pinned);
        Assert.Null(tracker.Tracker.View(returned).Pin);
    }
}
