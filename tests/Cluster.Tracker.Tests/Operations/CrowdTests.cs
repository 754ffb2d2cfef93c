using Cluster.Tracker.Operations;
using Ipld;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>Several owners share the queue. The test plays an IPFS daemon in steps of a tenth of a second.</summary>
public sealed class CrowdTests
{
    private const ulong Bystander = 10_000;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PinTimeout = TimeSpan.FromMinutes(2);
    private static readonly Source Available = new(TimeSpan.Zero, Step);
    private static readonly Source Unfindable = new(TimeSpan.MaxValue, TimeSpan.Zero);
    private static readonly Source Endless = new(TimeSpan.Zero, TimeSpan.FromDays(1));

    private readonly Dictionary<Cid, Source> _sources = [];
    private readonly Dictionary<ulong, TimeSpan> _startedAt = [];
    private OperationTrackerFixture _peer = new();

    [Theory]
    [InlineData(1, 2000, false)]
    [InlineData(100, 20, false)]
    [InlineData(1, 12, true)]
    [InlineData(100, 12, true)]
    [InlineData(100, 1, true)]
    [InlineData(100, 1, false)]
    public void Available_pins_take_no_longer_beside_careless_users_than_alone(int users, int pinsOfEach, bool isFound)
    {
        var alone = RunUntilPinned(Pin(Bystander, 200, Available));
        PinAsCrowd(users, pinsOfEach, isFound ? Endless : Unfindable);
        Run(TimeSpan.FromSeconds(20));
        Assert.Equal(alone, RunUntilPinned(Pin(Bystander, 200, Available)));
    }

    [Fact]
    public void A_user_who_holds_no_slot_gets_one_at_once_although_a_hundred_have_just_come()
    {
        PinAsCrowd(100, 20, Unfindable);
        Assert.Equal(Step, RunUntilPinned(Pin(Bystander, 1, Available)));
    }

    [Fact]
    public void The_owner_is_known_after_a_restart_and_in_a_retry()
    {
        PinAsCrowd(1, 50, Endless);
        var pin = Pin(Bystander, 1, Available)[0];
        _peer.Restart();
        Assert.Equal(TrackedPinState.Pinning, _peer.State(pin));

        _peer.Fail(pin);
        _sources[CidOf(pin)] = Endless;
        Run(_peer.Settings.Backoff(1) + Step);
        Assert.Equal(TrackedPinState.Pinning, _peer.State(pin));
    }

    [Fact]
    public void A_queued_pin_that_another_user_writes_goes_to_that_user()
    {
        var last = Pin(1, 50, Endless)[^1];
        _peer.Tracker.Track(Wanted(last, _peer.Now) with { Owner = Bystander }, _peer.Now);
        Assert.Equal(TrackedPinState.Pinning, _peer.State(last));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_pin_that_two_users_want_starts_in_the_turn_of_either(bool isBystanderSecond, bool restarts)
    {
        Pin(1, 50, Endless);
        var own = Pin(Bystander, 100, Available);
        var shared = Pin(isBystanderSecond ? 1 : Bystander, 1, Available)[0];
        var entry = Wanted(shared, _peer.Now) with { Owner = isBystanderSecond ? 1 : Bystander };
        _peer.Tracker.Track(entry with { OtherOwners = [isBystanderSecond ? Bystander : 1] }, _peer.Now);
        if (restarts)
            _peer.Restart();

        Assert.InRange(RunUntilPinned([.. own, shared]), Step, 21 * Step);
        Assert.Equal(50 - _peer.Settings.ConcurrentPins, _peer.Tracker.Scheduler.Counts.PriorityQueued);
    }

    [Fact]
    public void A_further_user_does_not_inherit_a_search_that_is_about_to_fail()
    {
        var shared = Pin(1, 1, Unfindable)[0];
        Run(PinTimeout - Step);
        _peer.Tracker.Track(Wanted(shared, _peer.Now) with { Owner = 1, OtherOwners = [Bystander] }, _peer.Now);
        _peer.Take();
        Run(PinTimeout / 2);
        Assert.Equal(TrackedPinState.Pinning, _peer.State(shared));
    }

    [Fact]
    public void A_user_whose_pins_have_succeeded_is_not_slowed_by_a_thousand_who_have_just_come()
    {
        var alone = RunUntilPinned(Pin(Bystander, 40, Available));
        PinAsCrowd(1000, 2, Unfindable);
        Assert.Equal(alone, RunUntilPinned(Pin(Bystander, 40, Available)));
    }

    [Fact]
    public void A_new_user_waits_for_one_first_try_behind_a_thousand_who_have_just_come()
    {
        PinAsCrowd(1000, 2, Unfindable);
        Assert.InRange(RunUntilPinned(Pin(Bystander, 1, Available)), Step, _peer.Settings.StallDelay + Step);
    }

    [Fact]
    public void A_moved_request_leaves_the_share_of_repairs_with_the_proof_that_it_never_had_a_copy()
    {
        var moved = Pin(1, 30, Endless, entry => entry with { IsMoving = true, AddsHolder = true });
        _peer.Tracker.Doubts.AcceptProof(moved.Select(pin => CidOf(pin)), _peer.Now);
        _peer.Take();
        Run(Step);
        Assert.Equal(Step, RunUntilPinned(Pin(1, 10, Available, entry => entry with { AddsHolder = true })));
    }

    [Theory]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public void A_repair_does_not_wait_for_new_pins_even_without_users_and_after_a_restart(bool drops, bool adds, bool moves)
    {
        Pin(0, 500, Endless);
        var repairs = Pin(0, 50, Available, entry => entry with
        {
            Created = Start - TimeSpan.FromDays(9),
            DropsHolder = drops,
            AddsHolder = adds,
            IsMoving = moves,
        });
        _peer.Restart();
        _startedAt.Clear();
        Assert.Equal(5 * Step, RunUntilPinned(repairs));
    }

    [Fact]
    public void A_lost_copy_is_fetched_as_a_repair()
    {
        var lost = Pin(0, 1, Available)[0];
        RunUntilPinned([lost]);
        Pin(0, 50, Endless);
        _peer.Tracker.Observe(CidOf(lost), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        _peer.Recover(lost);
        Assert.Equal(TrackedPinState.Pinning, _peer.State(lost));
    }

    [Fact]
    public void A_first_fetch_does_not_become_a_repair_when_another_holder_is_replaced()
    {
        var last = Pin(0, 50, Endless)[^1];
        _peer.Tracker.Track(Wanted(last, _peer.Now) with { DropsHolder = true }, _peer.Now);
        _peer.Restart();
        Assert.Equal(_peer.Settings.ConcurrentPins, _peer.Requests.Count);
    }

    [Fact]
    public void One_owner_never_has_more_fetches_than_concurrent_pins_and_none_is_interrupted()
    {
        Pin(1, 50, Endless);
        var first = _peer.Requests.Keys.Order().ToArray();
        Run(2 * _peer.Settings.FetchTurn);
        Assert.Equal(_peer.Settings.ConcurrentPins, first.Length);
        Assert.Equal(first, _peer.Requests.Keys.Order());
    }

    [Fact]
    public void Long_fetches_of_many_users_are_bounded_and_all_end_although_each_attempt_begins_anew()
    {
        _peer = new(new() { ConcurrentPins = 2, FetchTurn = TimeSpan.FromSeconds(10) });
        var pins = PinAsCrowd(12, 2, new(TimeSpan.Zero, TimeSpan.FromMinutes(1)));
        Run(TimeSpan.FromSeconds(10));
        Assert.Equal(4, _peer.Requests.Count);
        Assert.InRange(RunUntilPinned(pins), TimeSpan.FromMinutes(6), TimeSpan.FromMinutes(25));
    }

    [Fact]
    public void A_fetch_of_a_minute_is_not_interrupted_beside_a_hundred_users_with_endless_ones()
    {
        PinAsCrowd(100, 3, Endless);
        Run(TimeSpan.FromSeconds(30));
        Assert.Equal(TimeSpan.FromMinutes(1), RunUntilPinned(Pin(Bystander, 1, new(TimeSpan.Zero, TimeSpan.FromMinutes(1)))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void A_search_goes_on_beside_careless_users_whose_searches_are_few(int users)
    {
        PinAsCrowd(users, 2000 / users, Unfindable);
        Run(TimeSpan.FromMinutes(2));
        var pin = Pin(Bystander, 1, new(TimeSpan.FromSeconds(25), Step));
        Run(TimeSpan.FromSeconds(10));
        Assert.InRange(_peer.Requests.Count, 1, _peer.Settings.MaxSharedSearches + (2 * _peer.Settings.ConcurrentPins));
        Assert.Equal(TimeSpan.FromSeconds(15) + Step, RunUntilPinned(pin));
    }

    [Fact]
    public void Every_unfindable_pin_of_a_crowd_gets_its_whole_search_and_fails()
    {
        _peer = new(new() { MaxSharedSearches = 2, PinRecoverInterval = TimeSpan.FromDays(9) });
        var pins = PinAsCrowd(4, 2, Unfindable);
        Pin(Bystander, 20, Endless);
        Run(TimeSpan.FromMinutes(30));
        Assert.All(pins, pin => Assert.Equal((TrackedPinState.PinError, 1), (_peer.State(pin), _peer.View(pin).Attempts)));
    }

    [Fact]
    public void A_search_that_only_reads_its_stored_blocks_again_stays_a_search()
    {
        _peer = new(new() { ConcurrentPins = 1, MaxStalledPins = 1, PinRecoverInterval = TimeSpan.FromDays(9) });
        var pins = Pin(0, 5, Unfindable with { StoredBlocks = 9 });
        Run(TimeSpan.FromMinutes(12));
        Assert.All(pins, pin => Assert.Equal(TrackedPinState.PinError, _peer.State(pin)));
    }

    [Fact]
    public void A_queue_that_one_user_has_filled_takes_the_pins_of_another()
    {
        _peer = new(new() { MaxPinQueueSize = 20 });
        Assert.Equal(OperationTracker.QueueFullError, _peer.View(Pin(1, 40, Endless)[^1]).Error);
        Assert.Equal(Step, RunUntilPinned(Pin(Bystander, 5, Available)));
    }

    [Fact]
    public void The_time_of_a_search_has_its_attempts_and_their_pauses_but_no_queue_and_no_collection()
    {
        _peer = new(new() { ConcurrentPins = 1 });
        var (before, pin) = (Pin(0, 1, Endless)[0], Pin(0, 1, Unfindable)[0]);
        Run(TimeSpan.FromMinutes(5));
        Assert.Equal(TimeSpan.Zero, _peer.Tracker.Scheduler.FindSearchTime(CidOf(pin)));

        _peer.Complete(before);
        _peer.Tracker.Scheduler.CollectingGarbage(true, _peer.Now);
        _peer.Tick(TimeSpan.FromHours(1));
        _peer.Tracker.Scheduler.CollectingGarbage(false, _peer.Now);
        Run(PinTimeout + TimeSpan.FromMinutes(1));
        Assert.Equal(TimeSpan.FromMinutes(3), _peer.View(pin).Pin!.GetSearchTime(_peer.Now));

        // Of a long stop, only the planned pause counts.
        _peer.Pass(TimeSpan.FromDays(1));
        _peer.Restart();
        _peer.Tick(Step);
        Assert.Equal(PinTimeout + _peer.Settings.SearchBackoff(1), _peer.Tracker.Scheduler.FindSearchTime(CidOf(pin)));
    }

    private int[] PinAsCrowd(int users, int pinsOfEach, Source source) =>
        [.. Enumerable.Range(1, users).SelectMany(user => Pin((ulong)user, pinsOfEach, source))];

    private int[] Pin(ulong owner, int count, Source source, Func<PinsetEntry, PinsetEntry>? change = null)
    {
        int[] numbers = [.. Enumerable.Range(_sources.Count, count)];
        foreach (var entry in numbers.Select(number => Wanted(number, _peer.Now) with { Owner = owner }))
        {
            _sources[entry.Cid] = source;
            _peer.Tracker.Track(change?.Invoke(entry) ?? entry, _peer.Now);
        }

        _peer.Take();
        return numbers;
    }

    private TimeSpan RunUntilPinned(int[] pins)
    {
        var start = _peer.Uptime;
        for (; !pins.All(pin => _peer.State(pin) == TrackedPinState.Pinned); Run(Step))
            Assert.InRange(_peer.Uptime - start, TimeSpan.Zero, TimeSpan.FromMinutes(30));
        return _peer.Uptime - start;
    }

    private void Run(TimeSpan time)
    {
        for (var end = _peer.Uptime + time; _peer.Uptime < end;)
        {
            var running = _peer.Requests.ToArray();
            foreach (var (id, _) in running)
                _startedAt.TryAdd(id, _peer.Uptime);
            _peer.Pass(Step);
            foreach (var (id, request) in running)
                Answer(id, _sources[CidOf(request)], _peer.Uptime - _startedAt[id]);
            _peer.Tick(TimeSpan.Zero);
            while (_peer.Cancelled.Count > 0)
                _peer.Fail(_peer.Cancelled.First(), "cancelled", RequestFailureKind.Returned);
        }
    }

    private void Answer(ulong id, Source source, TimeSpan age)
    {
        if (age - source.FoundAfter >= source.FetchTime)
            _peer.Complete(id);
        else if (age >= source.FoundAfter)
            _peer.Tracker.Scheduler.Progressed(id, _peer.Now, blocks: 2 + (long)(age / Step));
        else if (age >= PinTimeout)
            _peer.Fail(id, "context canceled", RequestFailureKind.NoProgress);
        else if (age == Step && source.StoredBlocks > 0)
            _peer.Tracker.Scheduler.Progressed(id, _peer.Now, blocks: source.StoredBlocks);
    }

    private sealed record Source(TimeSpan FoundAfter, TimeSpan FetchTime, int StoredBlocks = 0);
}
