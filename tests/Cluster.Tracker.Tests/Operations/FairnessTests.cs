using Cluster.Model.PinningService;
using Cluster.Tracker.Operations;
using Google.Protobuf;

namespace Cluster.Tracker.Tests.Operations;

public class FairnessTests
{
    [Fact]
    public void The_normal_queue_does_not_starve_under_a_stream_of_priority_pins()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 }, connected: false);
        bench.Track(1000, created: bench.Now - TimeSpan.FromDays(2));
        for (var i = 0; i < 20; i++)
            bench.Track(i);
        bench.Connect();
        for (var started = 1; bench.State(1000) != TrackedPinState.Pinning; started++)
        {
            Assert.InRange(started, 1, bench.Settings.PriorityShare);
            bench.Complete(bench.Requests.Keys.Single());
            bench.Track(100 + started);
        }
    }

    [Fact]
    public void Expedited_pins_have_slots_of_their_own_and_each_pin_runs_once()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        for (var i = 0; i < 8; i++)
            bench.Track(i);
        foreach (var awaited in new[] { 5, 6, 5, 0, 99 })
            bench.Tracker.Scheduler.Expedite(OperationTrackerFixture.CidOf(awaited), bench.Now);
        bench.Take();
        Assert.Equal((2, 6), (bench.Tracker.Scheduler.Counts.Pinning, bench.Tracker.Scheduler.Counts.PriorityQueued));

        foreach (var next in new[] { 5, 6, 0, 1, 2, 3, 4, 7 })
        {
            Assert.Equal((TrackedPinState.Pinning, 1), (bench.State(next), bench.View(next).Attempts));
            bench.Complete(next);
        }

        Assert.Equal(default, bench.Tracker.Scheduler.Counts);
    }

    [Fact]
    public void The_piece_of_an_upload_does_not_wait_for_a_fetch()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        bench.Track(1);
        var details = new Contracts.V1.PinInfo();
        (details.Metadata[UploadPiece.Key], details.Metadata[RequestedContent.Key]) = ("100", $"{OperationTrackerFixture.CidOf(2)}");
        bench.Tracker.Track(OperationTrackerFixture.Wanted(2) with { Details = details.ToByteArray() }, bench.Now);
        Assert.Equal(TrackedPinState.Pinning, bench.State(2));
    }

    [Fact]
    public void A_pin_with_blocks_keeps_its_slot_while_any_fetch_makes_progress()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 2 });
        for (var i = 1; i <= 3; i++)
            bench.Track(i);
        bench.Tracker.Scheduler.Progressed(bench.RequestOf(1), bench.Now, blocks: 9);
        for (var second = 0; second < 60; second++)
        {
            bench.Tracker.Scheduler.Progressed(bench.RequestOf(2), bench.Now, blocks: 2 + second);
            bench.Tick(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(TrackedPinState.PinQueued, bench.State(3));
        bench.Tick(bench.Settings.StallDelay * 2);
        Assert.Equal(TrackedPinState.Pinning, bench.State(3));
    }

    [Fact]
    public void A_pin_that_finds_its_root_late_queues_again_at_the_front()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        for (var i = 1; i <= 3; i++)
            bench.Track(i);
        var search = bench.RequestOf(1);

        // Kubo counts the root while it still searches for it.
        bench.Tracker.Scheduler.Progressed(search, bench.Now, blocks: 1);
        bench.Tick(bench.Settings.StallDelay);
        bench.Tracker.Scheduler.Progressed(bench.RequestOf(2), bench.Now, blocks: 9);
        bench.Tracker.Scheduler.Progressed(search, bench.Now, blocks: 9);
        bench.Tick(bench.Settings.StallDelay / 2);
        Assert.Equal([search], bench.Cancelled);
        bench.Fail(search, "cancelled", RequestFailureKind.Returned);
        Assert.Equal(TrackedPinState.PinQueued, bench.State(1));

        bench.Complete(2);
        Assert.Equal((TrackedPinState.Pinning, 1, TrackedPinState.PinQueued), (bench.State(1), bench.View(1).Attempts, bench.State(3)));
    }

    [Fact]
    public void Pins_do_not_wait_for_unpins_nor_unpins_for_pins()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 3 });
        for (var i = 0; i < 10; i++)
        {
            bench.Track(i);
            bench.Untrack(100 + i);
            bench.Track(200 + i, here: false);
        }

        var counts = bench.Tracker.Scheduler.Counts;
        Assert.Equal((3, 3, 3), (counts.Pinning, counts.Unpinning, counts.LookingUp));
        Assert.Equal((7, 7), (counts.PriorityQueued, counts.UnpinQueued));
    }

    [Fact]
    public void Content_that_cannot_be_found_does_not_keep_other_pins_waiting()
    {
        const int Dead = 500;
        const int Good = 20;
        var searchTimeout = TimeSpan.FromMinutes(2);
        var bench = new OperationTrackerFixture();
        var begun = new Dictionary<ulong, DateTimeOffset>();
        for (var i = 0; i < Dead + Good; i++)
            bench.Track(i);
        var good = Enumerable.Range(Dead, Good).Select(OperationTrackerFixture.CidOf).ToHashSet();
        for (var second = 0; bench.Index.Count(TrackedPinState.Pinned) < Good; second++)
        {
            Assert.InRange(second, 0, 90);
            while (bench.Requests.FirstOrDefault(r => good.Contains(OperationTrackerFixture.CidOf(r.Value))) is { Value: not null } found)
                bench.Complete(found.Key);
            foreach (var id in bench.Requests.Keys.ToArray())
            {
                if (begun.TryAdd(id, bench.Now) || bench.Now - begun[id] < searchTimeout && !bench.Cancelled.Contains(id))
                    continue;
                bench.Fail(id, "context canceled", RequestFailureKind.NoProgress);
            }

            Assert.InRange(bench.Requests.Count, 0, bench.Settings.ConcurrentPins * 2 + bench.Settings.MaxStalledPins);
            bench.Tick(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void A_pin_that_makes_progress_keeps_its_place()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        bench.Track(1);
        bench.Track(2);
        for (var second = 0; second < 60; second++)
        {
            bench.Tracker.Scheduler.Progressed(bench.RequestOf(1), bench.Now);
            bench.Tick(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(TrackedPinState.PinQueued, bench.State(2));
        bench.Tick(bench.Settings.StallDelay * 2);
        Assert.Equal((TrackedPinState.Pinning, TrackedPinState.Pinning), (bench.State(1), bench.State(2)));
    }

    [Fact]
    public void Content_that_cannot_be_found_is_searched_ever_more_rarely()
    {
        var bench = new OperationTrackerFixture();
        bench.Track(1);
        var attempts = 0;
        for (var end = bench.Now + TimeSpan.FromDays(30); bench.Now < end; attempts++)
        {
            bench.Fail(1, "context canceled", RequestFailureKind.NoProgress);
            bench.Tick(bench.Tracker.Scheduler.NextWake!.Value - bench.Now);
        }

        Assert.InRange(attempts, 30, 45);
        Assert.True(bench.Recover(1) || bench.State(1) == TrackedPinState.Pinning);
    }

    [Fact]
    public void Without_users_one_pin_does_not_wait_for_the_many_with_other_origins()
    {
        var bench = new OperationTrackerFixture(new TrackerOptions { ConcurrentPins = 1 });
        for (var i = 0; i < 10_000; i++)
            bench.Track(i, source: 1);
        bench.Track(20_000, source: 2);
        bench.Track(20_001, source: 1);
        for (var completed = 0; bench.State(20_000) != TrackedPinState.Pinning; completed++)
        {
            Assert.InRange(completed, 0, 2);
            bench.Complete(bench.Requests.Keys.Single());
        }

        for (var completed = 0; bench.State(20_001) != TrackedPinState.Pinning; completed++)
        {
            Assert.InRange(completed, 0, OperationQueue.NewestShare * 2);
            bench.Complete(bench.Requests.Keys.Single());
        }
    }
}
