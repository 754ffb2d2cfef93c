using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>Operations while the IPFS daemon is away or collects garbage.</summary>
public class AvailabilityTests
{
    private const string Refused = "connection refused";

    [Fact]
    public void Pins_active_when_the_IPFS_daemon_stops_wait_for_it_and_count_no_attempt()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 2 });
        for (var i = 1; i <= 4; i++)
            bench.Track(i);
        bench.Fail(1, Refused, RequestFailureKind.DaemonAway);
        bench.Fail(2, Refused, RequestFailureKind.DaemonAway);
        Assert.Empty(bench.Requests);
        Assert.Equal([TrackedPinState.PinQueued, TrackedPinState.PinQueued], new[] { 1, 2 }.Select(bench.State));
        Assert.Equal(0, bench.View(1).Attempts);

        bench.Tick(bench.Settings.ProbeInterval);
        Assert.Equal((TrackedPinState.Pinning, 1), (bench.State(1), bench.View(1).Attempts));
        Assert.Equal(TrackedPinState.Pinning, bench.State(2));
    }

    [Fact]
    public void After_a_restart_of_the_IPFS_daemon_all_waiting_pins_are_pinned_within_seconds()
    {
        const int Pins = 5000;
        var bench = new OperationTrackerFixture();
        for (var i = 0; i < Pins; i++)
            bench.Track(i);
        foreach (var id in bench.Requests.Keys.ToArray())
            bench.Fail(id, "pinner closed", RequestFailureKind.DaemonAway);
        bench.Lose();
        for (var second = 0; second < 10; second++)
        {
            foreach (var id in bench.Requests.Keys.ToArray())
                bench.Fail(id, Refused, RequestFailureKind.DaemonAway);
            bench.Tick(TimeSpan.FromSeconds(1));
        }

        // Few were tried, so that users see the reason.
        Assert.InRange(bench.Index.Count(TrackedPinState.PinError), 1, 11);
        bench.Return();
        bench.Tick(bench.Settings.UnavailableRetryDelay);
        while (bench.Requests.Count > 0)
            bench.Complete(bench.Requests.Keys.First());
        Assert.Equal(Pins, bench.Index.Count(TrackedPinState.Pinned));
    }

    [Fact]
    public void A_pin_submitted_while_the_IPFS_daemon_is_away_shows_the_reason_and_heals_on_its_return()
    {
        var bench = new OperationTrackerFixture();
        bench.Lose();
        bench.Track(1);
        bench.Fail(1, Refused, RequestFailureKind.DaemonAway);
        Assert.Equal((TrackedPinState.PinError, 1, Refused), (bench.State(1), bench.View(1).Attempts, bench.View(1).Error));
        bench.Tick(TimeSpan.FromHours(1));
        Assert.Equal(TrackedPinState.PinError, bench.State(1));
        Assert.Null(bench.Tracker.Scheduler.NextWake);

        bench.Return();
        Assert.Equal(TrackedPinState.PinError, bench.State(1));
        Assert.Equal(bench.Now + bench.Settings.UnavailableRetryDelay, bench.Tracker.Scheduler.NextWake);
        bench.Tick(bench.Settings.UnavailableRetryDelay);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void A_request_that_hangs_from_before_the_return_of_the_IPFS_daemon_is_sent_again()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        var hanging = bench.RequestOf(1);
        bench.Lose();
        bench.Return();
        Assert.Contains(hanging, bench.Cancelled);
        bench.Tick(bench.Settings.CancelGrace);
        Assert.NotEqual(hanging, bench.RequestOf(1));
        Assert.Equal((TrackedPinState.Pinning, 1), (bench.State(1), bench.View(1).Attempts));
    }

    [Fact]
    public void A_pin_does_not_wait_for_an_unpin_that_hangs_from_before_the_return_of_the_IPFS_daemon()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Complete(1);
        bench.Untrack(1);
        var hanging = bench.RequestOf(1);
        bench.Track(1);
        bench.Lose();
        Assert.Equal([hanging], bench.Requests.Keys);
        bench.Return();
        Assert.Contains(hanging, bench.Cancelled);
        bench.Tick(bench.Settings.CancelGrace);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void An_error_of_a_proxy_that_repeats_itself_is_shown()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        for (var i = 0; i < 3; i++)
        {
            bench.Fail(1, "Code 504", RequestFailureKind.DaemonAway);
            bench.Tick(bench.Settings.ProbeInterval);
        }

        bench.Fail(1, "Code 504", RequestFailureKind.DaemonAway);
        Assert.Equal((TrackedPinState.PinError, "Code 504"), (bench.State(1), bench.View(1).Error));
    }

    [Fact]
    public void During_a_garbage_collection_no_pin_starts_and_none_stalls()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        bench.Track(1);
        bench.Track(2);
        bench.Tracker.Scheduler.CollectingGarbage(true, bench.Now);
        bench.Track(3);
        bench.Tick(TimeSpan.FromHours(3));
        Assert.Single(bench.Requests);
        Assert.Null(bench.Tracker.Scheduler.NextWake);

        bench.Tracker.Scheduler.CollectingGarbage(false, bench.Now);
        bench.Take();
        bench.Tick(bench.Settings.StallDelay / 2);
        Assert.Single(bench.Requests);
        bench.Complete(1);
        Assert.Equal(TrackedPinState.Pinning, bench.State(2));
    }
}
