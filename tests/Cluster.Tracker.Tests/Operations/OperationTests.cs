using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Tests.Operations;

public class OperationTests
{
    [Fact]
    public void A_pin_is_queued_then_pinning_then_pinned()
    {
        var bench = new OperationTrackerFixture(connected: false);
        bench.Track(1);
        Assert.Equal(TrackedPinState.PinQueued, bench.State(1));
        Assert.Equal(0, bench.View(1).Attempts);
        bench.Connect();
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
        Assert.Equal(1, bench.View(1).Attempts);
        Assert.True(bench.View(1).Priority);
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
        Assert.Equal(0, bench.View(1).Attempts);
        Assert.False(bench.View(1).Priority);
    }

    [Fact]
    public void A_failed_pin_keeps_its_error_until_it_is_recovered()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Fail(1, "context canceled");
        var view = bench.View(1);
        Assert.Equal((TrackedPinState.PinError, 1, true, "context canceled"), (view.State, view.Attempts, view.Priority, view.Error));
        Assert.True(bench.Recover(1));
        Assert.Equal((TrackedPinState.Pinning, 2, string.Empty), (bench.State(1), bench.View(1).Attempts, bench.View(1).Error));
        Assert.False(bench.Recover(1));
        bench.Complete(1);
        Assert.False(bench.Recover(1));
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
    }

    [Fact]
    public void Pinning_a_failed_one_again_counts_the_attempts_on()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Fail(1);
        bench.Track(1);
        Assert.Equal(2, bench.View(1).Attempts);
        bench.Complete(1);
        bench.Track(1);
        Assert.Equal(1, bench.View(1).Attempts);
    }

    [Fact]
    public void An_unpin_cancels_the_running_pin_and_starts_when_that_has_ended()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        var pin = bench.RequestOf(1);
        bench.Untrack(1);
        Assert.Contains(pin, bench.Cancelled);
        Assert.Equal(TrackedPinState.UnpinQueued, bench.State(1));
        bench.Fail(pin, "cancelled");
        Assert.Equal(TrackedPinState.Unpinning, bench.State(1));
        Assert.IsType<StartUnpin>(bench.Requests[bench.RequestOf(1)]);
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Unpinned, bench.State(1));
        Assert.Empty(bench.Index.Rows);
    }

    [Fact]
    public void A_cancelled_request_that_does_not_end_is_waited_for_no_longer_than_the_grace()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        var pin = bench.RequestOf(1);
        bench.Untrack(1);
        bench.Tick(bench.Settings.CancelGrace - TimeSpan.FromMilliseconds(1));
        Assert.Equal(TrackedPinState.UnpinQueued, bench.State(1));
        Assert.NotNull(bench.Tracker.Scheduler.NextWake);
        bench.Tick(TimeSpan.FromMilliseconds(1));
        Assert.Equal(TrackedPinState.Unpinning, bench.State(1));
        bench.Tracker.Scheduler.Completed(pin, bench.Now);
        Assert.Equal(TrackedPinState.Unpinning, bench.State(1));
    }

    [Fact]
    public void A_pin_waits_for_the_end_of_a_running_unpin_however_long_it_takes()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Complete(1);
        bench.Untrack(1);
        var unpin = bench.RequestOf(1);
        bench.Track(1);
        bench.Tick(TimeSpan.FromMinutes(1));
        Assert.Empty(bench.Cancelled);
        Assert.Equal(TrackedPinState.PinQueued, bench.State(1));
        bench.Complete(unpin);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
        Assert.Equal(1, bench.View(1).Attempts);
    }

    [Fact]
    public void Alternating_pin_and_unpin_ends_in_the_last_requested_state()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        var pin = bench.RequestOf(1);
        bench.Untrack(1);
        bench.Track(1);
        bench.Untrack(1);
        bench.Track(1);
        Assert.Single(bench.Requests);
        bench.Fail(pin, "cancelled");
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
        Assert.Empty(bench.Requests);
    }

    [Fact]
    public void Repeating_a_queued_pin_does_not_queue_it_twice()
    {
        var bench = new OperationTrackerFixture(connected: false);
        bench.Track(1);
        bench.Track(1, depth: 0);
        Assert.Equal(1, bench.Tracker.Scheduler.Counts.PriorityQueued);
        bench.Connect();
        Assert.Equal(0, ((StartPin)Assert.Single(bench.Requests).Value).Pin.MaxDepth);
    }

    [Fact]
    public void A_pin_made_recursive_while_it_is_pinned_directly_is_pinned_once_more()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1, depth: 0);
        bench.Track(1, depth: -1);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
        Assert.Equal(-1, ((StartPin)bench.Requests[bench.RequestOf(1)]).Pin.MaxDepth);
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
    }

    [Fact]
    public void A_failed_unpin_can_be_recovered()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Complete(1);
        bench.Untrack(1);
        bench.Fail(1, "no");
        Assert.Equal((TrackedPinState.UnpinError, 1, "no"), (bench.State(1), bench.View(1).Attempts, bench.View(1).Error));
        Assert.True(bench.Recover(1));
        Assert.Equal((TrackedPinState.Unpinning, 2), (bench.State(1), bench.View(1).Attempts));
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Unpinned, bench.State(1));
    }

    [Fact]
    public void Failed_operations_are_retried_with_backoff_up_to_the_recover_interval()
    {
        var settings = new TrackerOptions { PinRecoverInterval = TimeSpan.FromMinutes(12) };
        Assert.Equal([3, 6, 12, 12], new[] { 1, 2, 3, 60 }.Select(n => settings.Backoff(n).TotalMinutes));
        var bench = new OperationTrackerFixture(settings);
        bench.Track(1);
        bench.Fail(1);
        Assert.Equal(bench.Now + TimeSpan.FromMinutes(3), bench.Tracker.Scheduler.NextWake);
        bench.Tick(TimeSpan.FromMinutes(3) - TimeSpan.FromTicks(1));
        Assert.Equal(TrackedPinState.PinError, bench.State(1));
        bench.Tick(TimeSpan.FromTicks(1));
        Assert.Equal((TrackedPinState.Pinning, 2), (bench.State(1), bench.View(1).Attempts));
        bench.Fail(1);
        bench.Tick(TimeSpan.FromMinutes(5));
        Assert.Equal(TrackedPinState.PinError, bench.State(1));
        bench.Tick(TimeSpan.FromMinutes(1));
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void First_try_and_the_allowed_retries_are_priority_and_later_ones_are_not()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { PriorityPinMaxRetries = 1 });
        bench.Track(1);
        Assert.True(bench.View(1).Priority);
        bench.Fail(1);
        bench.Recover(1);
        Assert.True(bench.View(1).Priority);
        bench.Fail(1);
        bench.Recover(1);
        Assert.False(bench.View(1).Priority);
    }

    [Fact]
    public void An_old_pin_is_no_priority_pin()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1, created: bench.Now - TimeSpan.FromHours(24));
        Assert.False(bench.View(1).Priority);
        bench.Track(2, created: bench.Now - TimeSpan.FromHours(23));
        Assert.True(bench.View(2).Priority);
    }

    [Fact]
    public void A_full_queue_is_an_error_that_heals_later()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { MaxPinQueueSize = 2 }, connected: false);
        for (var i = 1; i <= 3; i++)
            bench.Track(i);
        Assert.Equal((TrackedPinState.PinError, OperationTracker.QueueFullError), (bench.State(3), bench.View(3).Error));
        for (var i = 11; i <= 13; i++)
            bench.Untrack(i);
        Assert.Equal(TrackedPinState.UnpinQueued, bench.State(13));
        bench.Connect();
        bench.Tick(bench.Settings.Backoff(0));
        Assert.Equal(TrackedPinState.Pinning, bench.State(3));
        Assert.Equal(TrackedPinState.Unpinning, bench.State(13));
    }

    [Fact]
    public void A_meta_pin_is_sharded_and_needs_no_request_to_IPFS()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1, kind: PinsetEntryType.Meta);
        Assert.Equal(TrackedPinState.Sharded, bench.State(1));
        Assert.False(bench.Recover(1));
        bench.Untrack(1);
        Assert.Equal(TrackedPinState.Unpinned, bench.State(1));
        Assert.Empty(bench.Requests);
    }

    [Fact]
    public void A_failed_unpin_of_a_moved_copy_shows_its_error_and_is_repeated()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Complete(1);
        bench.Track(1, here: false);
        bench.Confirm(bench.RequestConfirmations());
        Assert.IsType<StartUnpin>(bench.Requests[bench.RequestOf(1)]);
        bench.Fail(1, "busy");
        Assert.Equal((TrackedPinState.Retained, "busy"), (bench.State(1), bench.View(1).Error));
        Assert.False(bench.Recover(2));
        bench.Tick(bench.Settings.Backoff(1));
        bench.Confirm(bench.RequestConfirmations());
        bench.Complete(1);
        Assert.Empty(bench.Index.Rows);
        Assert.Null(bench.Tracker.Scheduler.NextWake);
    }

    [Fact]
    public void A_pin_that_moves_away_while_it_is_pinned_and_comes_back_is_pinned()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        var first = bench.RequestOf(1);
        bench.Track(1, here: false);
        Assert.Equal(TrackedPinState.Remote, bench.State(1));
        bench.Track(1);
        Assert.Equal(TrackedPinState.PinQueued, bench.State(1));
        bench.Complete(first);
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
        Assert.Empty(bench.Requests);
    }

    [Fact]
    public void Status_of_a_pinned_item_is_verified_with_the_IPFS_daemon()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Track(2, depth: 0);
        bench.Complete(1);
        bench.Complete(2);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(1), IpfsPinStatus.Indirect, bench.Now, bench.Now);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(2), IpfsPinStatus.Direct, bench.Now, bench.Now);
        Assert.Equal(TrackedPinState.UnexpectedlyUnpinned, bench.State(1));
        Assert.Equal(TrackedPinState.Pinned, bench.State(2));
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(2), IpfsPinStatus.Recursive, bench.Now, bench.Now);
        Assert.Equal(TrackedPinState.Pinned, bench.State(2));
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(2), IpfsPinStatus.Unpinned, bench.Now, bench.Now);
        Assert.Equal(TrackedPinState.UnexpectedlyUnpinned, bench.State(2));
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(1), IpfsPinStatus.Recursive, bench.Now, bench.Now);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
        Assert.True(bench.Recover(2));
        Assert.Equal((TrackedPinState.Pinning, 1), (bench.State(2), bench.View(2).Attempts));
    }

    [Fact]
    public void A_pin_that_the_IPFS_daemon_lost_is_pinned_again_after_a_minute()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Complete(1);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(1), IpfsPinStatus.Unpinned, bench.Now, bench.Now);
        Assert.Equal(bench.Now + bench.Settings.LostPinDelay, bench.Tracker.Scheduler.NextWake);
        bench.Tick(bench.Settings.LostPinDelay);
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
        Assert.Null(bench.Tracker.Scheduler.NextWake);
    }

    [Fact]
    public void An_IPFS_status_older_than_the_pin_is_ignored()
    {
        var bench = new OperationTrackerFixture();
        var asOf = bench.Now;
        bench.Pass(TimeSpan.FromMilliseconds(1));
        bench.Track(1);
        bench.Complete(1);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(1), IpfsPinStatus.Unpinned, asOf, bench.Now);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
    }

    [Fact]
    public void A_pin_that_waits_and_is_in_the_daemon_already_is_done_without_a_request()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        for (var i = 1; i <= 4; i++)
            bench.Track(i);
        bench.Pass(TimeSpan.FromSeconds(1));
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(2), IpfsPinStatus.Recursive, bench.Now, bench.Now);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(3), IpfsPinStatus.Direct, bench.Now, bench.Now);
        Assert.Equal((TrackedPinState.Pinned, bench.Now), (bench.State(2), bench.View(2).Since));
        Assert.Equal(TrackedPinState.PinQueued, bench.State(3));

        bench.Complete(1);
        Assert.Equal(OperationTrackerFixture.CidOf(3), OperationTrackerFixture.CidOf(Assert.Single(bench.Requests).Value));
        bench.Complete(3);
        bench.Complete(4);
        Assert.Empty(bench.Requests);
        Assert.Equal(default, bench.Tracker.Scheduler.Counts);
    }

    [Fact]
    public void A_listing_from_before_a_pin_request_does_not_complete_it()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        var asOf = bench.Now;
        bench.Pass(TimeSpan.FromMilliseconds(1));
        bench.Track(1);
        bench.Track(2);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(2), IpfsPinStatus.Recursive, asOf, bench.Now);
        Assert.Equal(TrackedPinState.PinQueued, bench.State(2));
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(1), IpfsPinStatus.Recursive, bench.Now, bench.Now);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void A_pin_queued_behind_an_unpin_is_not_completed_by_the_current_status()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Complete(1);
        bench.Untrack(1);
        Assert.Equal(TrackedPinState.Unpinning, bench.State(1));
        bench.Track(1);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(1), IpfsPinStatus.Recursive, bench.Now, bench.Now);
        Assert.Equal(TrackedPinState.PinQueued, bench.State(1));
    }

    [Fact]
    public void A_pin_queued_behind_an_unpin_ignores_an_older_pin_listing()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        bench.Track(1);
        bench.Complete(1);
        bench.Untrack(1);
        var unpin = bench.RequestOf(1);
        bench.Track(2);
        bench.Track(1);
        var asOf = bench.Now;
        bench.Pass(TimeSpan.FromMilliseconds(1));
        bench.Complete(unpin);
        bench.Tracker.Observe(OperationTrackerFixture.CidOf(1), IpfsPinStatus.Recursive, asOf, bench.Now);
        Assert.Equal(TrackedPinState.PinQueued, bench.State(1));
        bench.Complete(2);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void A_lost_connector_costs_no_attempt_and_keeps_the_order()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 2 });
        for (var i = 1; i <= 4; i++)
            bench.Track(i);
        bench.Disconnect();
        Assert.Equal((TrackedPinState.PinQueued, 0), (bench.State(1), bench.View(1).Attempts));
        bench.Connect();
        Assert.Equal([OperationTrackerFixture.CidOf(1), OperationTrackerFixture.CidOf(2)], bench.Requests.Values.Select(OperationTrackerFixture.CidOf));
        Assert.Equal(1, bench.View(1).Attempts);
    }

    [Fact]
    public void A_returned_request_is_queued_again_a_limited_number_of_times()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        for (var i = 0; i < 3; i++)
        {
            bench.Fail(1, "stopping", RequestFailureKind.Returned);
            Assert.Equal((TrackedPinState.Pinning, 1), (bench.State(1), bench.View(1).Attempts));
        }

        bench.Fail(1, "stopping", RequestFailureKind.Returned);
        Assert.Equal(TrackedPinState.PinError, bench.State(1));
    }

    [Fact]
    public void A_restart_continues_queued_and_active_operations_in_order()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        foreach (var i in (int[])[5, 3, 4])
        {
            bench.Track(i);
            bench.Pass(TimeSpan.FromSeconds(1));
        }

        bench.Untrack(9);
        bench.Restart();
        Assert.Equal([5, 9], bench.Requests.Values.Select(r => Enumerable.Range(0, 10).Single(n => OperationTrackerFixture.CidOf(n) == OperationTrackerFixture.CidOf(r))));
        bench.Complete(5);
        Assert.Equal(TrackedPinState.Pinning, bench.State(3));
    }
}
