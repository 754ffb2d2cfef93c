using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class GraceTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    private readonly OperationTrackerFixture _peer = new(new TrackerOptions { UnpinGrace = Grace });

    public GraceTests()
    {
        _peer.Track(1);
        _peer.Complete(1);
    }

    [Fact]
    public void Content_stays_through_restarts_and_a_recover_until_the_grace_ends()
    {
        _peer.Untrack(1);
        _peer.Restart();
        _peer.Lose();
        _peer.Return();
        Assert.False(_peer.Recover(1));
        _peer.Tick(Grace - TimeSpan.FromSeconds(1));
        Assert.Empty(_peer.Requests);
        Assert.Equal(Start + Grace, _peer.Tracker.Scheduler.NextWake);
        _peer.Tick(TimeSpan.FromSeconds(1));
        Assert.Equal(TrackedPinState.Unpinning, _peer.State(1));
    }

    [Fact]
    public void No_grace_ends_while_the_clock_may_be_ahead()
    {
        var isInDoubt = true;
        var peer = new OperationTrackerFixture(new TrackerOptions { UnpinGrace = Grace, ClockMayBeAhead = () => isInDoubt });
        peer.Track(1);
        peer.Complete(1);
        peer.Untrack(1);

        peer.Tick(TimeSpan.FromDays(8));
        Assert.Equal(TrackedPinState.InGrace, peer.State(1));
        isInDoubt = false;
        peer.Tick(TimeSpan.FromMinutes(10));
        Assert.Equal(TrackedPinState.Unpinning, peer.State(1));
    }

    [Theory]
    [InlineData(true, TrackedPinState.Pinned)]
    [InlineData(false, TrackedPinState.Retained)]
    public void A_new_record_cancels_the_unpin(bool here, TrackedPinState expected)
    {
        _peer.Untrack(1);
        _peer.Track(1, here);
        _peer.Complete(_peer.RequestOf(1), isPinned: true);
        Assert.False(_peer.Tracker.Marks.Purge(CidOf(1)));
        _peer.Tick(Grace);
        Assert.Equal(expected, _peer.State(1));
    }

    [Fact]
    public void A_restore_keeps_the_size_and_does_not_hide_damage()
    {
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, string.Empty), _peer.Now, 42);
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, "corrupt"), _peer.Now);
        _peer.Untrack(1);
        _peer.Track(1);
        _peer.Complete(1);
        Assert.Equal((TrackedPinState.PinError, 42L), (_peer.State(1), _peer.View(1).Pin!.Size));
    }

    [Fact]
    public void A_raised_setting_covers_earlier_unpins()
    {
        _peer.Untrack(1);
        var tracker = new OperationTracker(_peer.Index, new TrackerOptions { UnpinGrace = Grace * 2 });
        tracker.Tick(Start + Grace);
        Assert.Equal(Start + (Grace * 2), tracker.View(CidOf(1)).Pin!.RetryAt);
    }

    [Fact]
    public void A_purged_version_stays_while_its_unfinished_update_can_be_restored()
    {
        _peer.Update(1, 2);
        _peer.Fail(2);
        _peer.Untrack(1);
        _peer.Untrack(2);
        Assert.True(_peer.Tracker.Marks.Purge(CidOf(1)));
        _peer.RequestConfirmations();
        Assert.Equal(TrackedPinState.Deferred, _peer.State(1));
        Assert.True(_peer.Tracker.Marks.Purge(CidOf(2)));
        _peer.RequestConfirmations();
        Assert.Equal((TrackedPinState.Unpinning, TrackedPinState.Unpinning), (_peer.State(1), _peer.State(2)));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Blocks_without_a_pin_stay_until_the_holders_of_the_restored_pin_confirm(bool isLossKnown, bool isRestoredHereFirst)
    {
        if (isLossKnown)
            _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        _peer.Disconnect();
        _peer.Untrack(1);
        _peer.Restart();
        _peer.Disconnect();
        if (isRestoredHereFirst)
            _peer.Track(1);
        _peer.Track(1, here: false);
        _peer.Connect();
        _peer.Complete(_peer.RequestOf(1), isPinned: false);
        Assert.True(_peer.View(1).Pin is { State: TrackedPinState.Retained, IsKeptWithoutPin: true });

        _peer.Confirm(_peer.RequestConfirmations());
        _peer.Complete(1);
        Assert.Empty(_peer.Index.Rows);
    }

    [Fact]
    public void An_index_from_a_backup_unpins_nothing_when_its_grace_ends()
    {
        _peer.Untrack(1);
        Assert.True(_peer.Tracker.Snapshot.ForgetUnpins(10, _peer.Now));
        _peer.Tick(Grace);
        Assert.Empty(_peer.Requests);
    }
}
