using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;

namespace Cluster.Tracker.Tests.Operations;

public class BurstTests
{
    private static readonly DateTimeOffset Start = OperationTrackerFixture.Start;

    [Fact]
    public void During_a_burst_pins_start_at_intervals_and_all_places_are_used_after_it()
    {
        var bench = new OperationTrackerFixture();
        var end = bench.Now + TimeSpan.FromMilliseconds(400);
        bench.Tracker.Scheduler.BurstUntil(end);
        for (var i = 0; i < 1000; i++)
            bench.Track(i);
        Assert.Single(bench.Requests);

        bench.Tick(bench.Tracker.Scheduler.NextWake!.Value - bench.Now);
        Assert.Equal(bench.Settings.ConcurrentPins, bench.Requests.Count);
        bench.Complete(0);
        Assert.Equal(bench.Settings.ConcurrentPins - 1, bench.Requests.Count);

        bench.Tick(end - bench.Now);
        Assert.Equal(bench.Settings.ConcurrentPins, bench.Requests.Count);
    }

    [Fact]
    public void A_burst_of_uploads_is_taken_over_without_a_pause()
    {
        var bench = new OperationTrackerFixture();
        bench.Tracker.Scheduler.BurstUntil(bench.Now + TimeSpan.FromSeconds(30));
        for (var i = 0; i < 100; i++)
            bench.Track(i);
        for (var i = 0; i < 100; i++)
        {
            bench.Tracker.Scheduler.Progressed(bench.RequestOf(i), bench.Now, isTakenOver: true);
            bench.Complete(i);
        }

        Assert.Equal(TrackedPinState.Pinned, bench.State(99));
    }

    [Fact]
    public void Many_changes_in_a_short_time_are_a_burst_and_a_steady_stream_is_none()
    {
        var bursts = new BurstDetector();
        Assert.Null(bursts.Add(BurstDetector.MinChanges - 1, Start));
        Assert.Null(bursts.Add(BurstDetector.MinChanges - 1, Start + BurstDetector.Window));
        Assert.NotNull(bursts.Add(1, Start + BurstDetector.Window));
        Assert.Null(bursts.Add(1, Start + (4 * BurstDetector.Window)));

        var now = Start + TimeSpan.FromMinutes(1);
        for (var begin = now; now - begin < BurstDetector.MaxDuration; now += BurstDetector.Window)
            Assert.NotNull(bursts.Add(BurstDetector.MinChanges, now));
        Assert.Null(bursts.Add(BurstDetector.MinChanges, now));
    }
}
