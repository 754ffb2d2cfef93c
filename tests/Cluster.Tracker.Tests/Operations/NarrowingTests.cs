using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>A recursive pin has become a direct one.</summary>
public sealed class NarrowingTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    private readonly OperationTrackerFixture _peer = new(new TrackerOptions { UnpinGrace = Grace });

    public NarrowingTests()
    {
        _peer.Track(1);
        _peer.Complete(1);
        _peer.Track(1, depth: 0);
    }

    [Fact]
    public void The_recursive_pin_stays_for_the_grace_and_is_then_replaced()
    {
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, string.Empty), _peer.Now, 42);
        _peer.Track(1, depth: 0);
        _peer.Restart();
        _peer.Tick(Grace - TimeSpan.FromSeconds(1));
        Assert.Empty(_peer.Requests);
        Assert.Equal(TrackedPinState.Pinned, _peer.State(1));

        _peer.Tick(TimeSpan.FromSeconds(1));
        Assert.Equal(SpareKind.Narrowed, Assert.IsType<StartUnpin>(Assert.Single(_peer.Requests).Value).Permit.Check.Kind);
        _peer.Complete(1);
        _peer.Tick(Grace);
        Assert.Empty(_peer.Requests);
        Assert.Equal(TrackedPinState.Pinned, _peer.State(1));
    }

    [Fact]
    public void A_pin_that_becomes_recursive_again_is_not_replaced()
    {
        _peer.Track(1);
        Assert.IsType<StartPin>(Assert.Single(_peer.Requests).Value);
        _peer.Complete(1);
        _peer.Tick(Grace * 2);
        Assert.Empty(_peer.Requests);
    }
}
