using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class VersionTests
{
    private readonly OperationTrackerFixture _peer = new();

    public VersionTests()
    {
        _peer.Track(1);
        _peer.Complete(1);
        _peer.Update(1, 2);
        _peer.Untrack(1);
        _peer.Fail(2);
    }

    [Fact]
    public void The_old_version_stays_through_errors_restarts_and_a_rename()
    {
        _peer.Restart();
        _peer.Track(2);
        Assert.Equal(TrackedPinState.Deferred, Review(1));
        _peer.Complete(2);
        Assert.Equal(TrackedPinState.Unpinning, _peer.State(1));
    }

    [Fact]
    public void The_first_version_stays_when_the_second_is_replaced_before_it_is_whole()
    {
        _peer.Update(2, 3);
        _peer.Untrack(2);
        Assert.Equal(TrackedPinState.Deferred, Review(1));
        _peer.Complete(3);
        Assert.Equal((TrackedPinState.Unpinning, TrackedPinState.Unpinning), (_peer.State(1), _peer.State(2)));
    }

    [Fact]
    public void Two_versions_that_one_CID_replaces_both_stay()
    {
        _peer.Track(3);
        _peer.Complete(3);
        _peer.Update(3, 2);
        _peer.Untrack(3);
        Assert.Equal((TrackedPinState.Deferred, TrackedPinState.Deferred), (Review(1), Review(3)));
        _peer.Complete(2);
        Assert.Equal((TrackedPinState.Unpinning, TrackedPinState.Unpinning), (_peer.State(1), _peer.State(3)));
    }

    [Fact]
    public void The_old_version_stays_until_all_its_updates_are_whole()
    {
        _peer.Update(1, 3);
        _peer.Complete(3);
        Assert.Equal(TrackedPinState.Deferred, Review(1));
    }

    [Fact]
    public void The_old_version_stays_until_other_peers_confirm_the_new_one()
    {
        _peer.Update(1, 2, here: false);
        _peer.Complete(2);
        var requested = _peer.RequestConfirmations();
        Assert.Equal([CidOf(2)], requested.Select(check => check.Cid));
        Assert.Empty(_peer.Requests);
        _peer.Confirm(requested);
        Assert.Equal(TrackedPinState.Unpinning, _peer.State(1));
    }

    [Fact]
    public void A_complete_update_that_has_moved_away_needs_no_old_version()
    {
        _peer.Track(3);
        _peer.Complete(3);
        _peer.Update(3, 4);
        _peer.Complete(4);
        _peer.Update(3, 4, here: false);
        _peer.Untrack(3);
        Assert.Equal([CidOf(4)], _peer.RequestConfirmations().Select(check => check.Cid));
        Assert.Equal((TrackedPinState.Unpinning, TrackedPinState.Retained), (_peer.State(3), _peer.State(4)));
    }

    [Fact]
    public void The_old_version_is_unpinned_with_the_new_one()
    {
        _peer.Untrack(2);
        Assert.Equal(TrackedPinState.Unpinning, Review(1));
    }

    [Fact]
    public void Removed_versions_that_update_each_other_are_unpinned()
    {
        _peer.Update(2, 1);
        _peer.Fail(1);
        _peer.Untrack(2);
        _peer.Untrack(1);
        Assert.Equal((TrackedPinState.Unpinning, TrackedPinState.Unpinning), (Review(1), _peer.State(2)));
    }

    [Fact]
    public void The_old_version_stays_in_the_IPFS_daemon_when_the_pinset_is_lost()
    {
        _peer.Tracker.Snapshot.Begin(anotherLife: true);
        _peer.Tracker.Snapshot.Sweep(null, 10, _peer.Now);
        Assert.Equal(TrackedPinState.Unpinned, Review(1));
        Assert.Empty(_peer.Requests);
    }

    private TrackedPinState Review(int number)
    {
        Assert.Empty(_peer.RequestConfirmations());
        return _peer.State(number);
    }
}
