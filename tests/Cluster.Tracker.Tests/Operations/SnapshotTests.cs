using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Tests.Operations;

public class SnapshotTests
{
    [Fact]
    public void A_snapshot_unpins_missing_pins_and_keeps_completed_ones()
    {
        var bench = new OperationTrackerFixture();
        for (var i = 1; i <= 3; i++)
            bench.Track(i);
        for (var i = 1; i <= 3; i++)
            bench.Complete(i);
        bench.Track(4, kind: PinsetEntryType.Meta);

        bench.Tracker.Snapshot.Begin();
        bench.Track(1);
        bench.Track(3);
        bench.Track(5);
        Assert.Null(bench.Tracker.Snapshot.Sweep(null, 100, bench.Now));
        bench.Take();

        Assert.False(bench.Tracker.InSnapshot);
        Assert.Equal(TrackedPinState.Pinned, bench.State(1));
        Assert.Equal(TrackedPinState.Unpinning, bench.State(2));
        Assert.Equal(TrackedPinState.Pinned, bench.State(3));
        Assert.Equal(TrackedPinState.Unpinned, bench.State(4));
        Assert.Equal(TrackedPinState.Pinning, bench.State(5));
    }

    [Fact]
    public void A_snapshot_of_another_life_unpins_nothing()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Complete(1);
        bench.Track(2);
        bench.Track(3);
        bench.Complete(3);
        bench.Take();

        bench.Tracker.Snapshot.Begin(anotherLife: true);
        bench.Track(3);
        bench.Track(4);
        Assert.Null(bench.Tracker.Snapshot.Sweep(null, 100, bench.Now));

        Assert.Equal(TrackedPinState.Unpinned, bench.State(1));
        Assert.Equal(TrackedPinState.Unpinned, bench.State(2));
        Assert.Equal(TrackedPinState.Pinned, bench.State(3));
        Assert.Equal(TrackedPinState.Pinning, bench.State(4));
        Assert.Equal(0, bench.Tracker.Scheduler.Counts.UnpinQueued + bench.Tracker.Scheduler.Counts.Unpinning);
        bench.Track(1);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void A_snapshot_updates_the_fields_of_a_status()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        bench.Fail(1, "no");
        bench.Pass(TimeSpan.FromSeconds(5));
        bench.Tracker.Snapshot.Begin();
        bench.Track(1);
        bench.Tracker.Snapshot.Sweep(null, 100, bench.Now);
        Assert.Equal((TrackedPinState.PinError, "no", bench.Now), (bench.State(1), bench.View(1).Error, bench.View(1).Pin!.Created));
        bench.Tick(bench.Settings.Backoff(1));
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void A_snapshot_queues_all_unknown_pins_at_once()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 2 });
        bench.Tracker.Snapshot.Begin();
        for (var i = 1; i <= 5000; i++)
            bench.Track(i);
        bench.Tracker.Snapshot.Sweep(null, 10_000, bench.Now);
        Assert.Equal((2, 4998), (bench.Tracker.Scheduler.Counts.Pinning, bench.Tracker.Scheduler.Counts.PriorityQueued));
    }

    [Fact]
    public void A_pin_with_another_depth_in_the_snapshot_is_pinned_again()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1, depth: 0);
        bench.Complete(1);
        bench.Tracker.Snapshot.Begin();
        bench.Track(1, depth: -1);
        Assert.Equal(TrackedPinState.Pinning, bench.State(1));
    }

    [Fact]
    public void The_sweep_goes_in_pages()
    {
        var bench = new OperationTrackerFixture();
        for (var i = 1; i <= 7; i++)
            bench.Track(i);
        foreach (var id in bench.Requests.Keys.ToArray())
            bench.Complete(id);
        bench.Tracker.Snapshot.Begin();
        bench.Track(6);
        var pages = 0;
        for (var at = bench.Tracker.Snapshot.Sweep(null, 3, bench.Now); at is not null; at = bench.Tracker.Snapshot.Sweep(at, 3, bench.Now))
            pages++;
        bench.Take();
        Assert.Equal(2, pages);
        foreach (var id in bench.Requests.Keys.ToArray())
            bench.Complete(id);
        Assert.Equal(OperationTrackerFixture.CidOf(6), Assert.Single(bench.Index.Rows).Cid);
    }
}
