using Cluster.Consensus.Events;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Tests.Placement;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Libp2p;
using static Cluster.Consensus.Tests.TestPeer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Events;

public sealed class ObserverTests : IAsyncLifetime
{
    private readonly MoveFixture _cluster = new(MoveFixture.Manual, 1, 2, 3);

    private TestPeer Peer => _cluster.Peer;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_pin_fails_reaches_its_copies_degrades_and_recovers_with_one_event_each()
    {
        var copies = ObserveCopies();
        _cluster.Set(2, CopyState.Waiting);
        await _cluster.PinAsync([1, 2]);
        Assert.Empty(await StepAsync(copies));
        foreach (var (state, expected) in new[]
        {
            (CopyState.Failed, "pin.failed p2"), (CopyState.Waiting, ""), (CopyState.Failed, ""), (CopyState.Good, "pin.replicated"),
            (CopyState.Unknown, ""), (CopyState.Good, ""), (CopyState.Damaged, "pin.degraded p2"), (CopyState.Absent, ""),
            (CopyState.Good, "pin.replicated"),
        })
        {
            // A new observer each time, as after a restart.
            copies = ObserveCopies();
            _cluster.Set(2, state);
            _cluster.Pass(TimeSpan.FromMinutes(1));
            Assert.Equal(expected, string.Concat(await StepAsync(copies)));
        }
    }

    [Fact]
    public async Task A_healing_gives_one_event_also_after_a_restart()
    {
        await _cluster.PinAsync([1, 2]);
        var healing = new V1.Healing { Number = 7, Cid = Cid(1).ToByteString(), Damage = "rot" };
        var demand = new CopyDemand(Peer.State, Peer.Clock);
        Assert.Empty(await StepAsync(Observe()));
        using var reader = demand.Register();
        Assert.Equal(["pin.healed p2 rot"], await StepAsync(Observe()));
        Assert.Empty(await StepAsync(Observe()));

        HealingObserver Observe() => Peer.Create<HealingObserver>(demand, (PeerId peer, V1.ScrubRequest _, CancellationToken _) =>
            Task.FromResult(peer == Id(2) ? new V1.ScrubResponse { Healings = { healing } } : new()));
    }

    [Fact]
    public async Task Copies_are_counted_only_for_readers_and_a_returning_one_misses_nothing()
    {
        var demand = new CopyDemand(Peer.State, Peer.Clock);
        var copies = Peer.Create<CopyObserver>(demand, new FakeFailedPins());
        await _cluster.PinAsync([1]);
        Assert.Empty(await StepAsync(copies));
        var idle = copies.WaitAsync(default);
        Assert.False(idle.IsCompleted);
        demand.Register().Dispose();
        await idle;
        await _cluster.PinAsync([1]);
        Assert.Single(await StepAsync(copies));

        _cluster.Pass(TimeSpan.FromHours(1));
        await _cluster.PinAsync([1], count: 600);
        Assert.Empty(await StepAsync(copies));
        using var reader = demand.Register();
        Assert.Equal(600, (await StepAsync(copies)).Length);
    }

    [Fact]
    public async Task A_failed_pin_gets_one_event_without_readers_and_none_when_they_come()
    {
        var demand = new CopyDemand(Peer.State, Peer.Clock);
        var failures = new FakeFailedPins();
        var copies = Peer.Create<CopyObserver>(demand, failures);
        demand.Register().Dispose();
        await _cluster.PinAsync([1]);
        await StepAsync(copies);
        _cluster.Pass(TimeSpan.FromHours(1));

        _cluster.Set(2, CopyState.Failed);
        await _cluster.PinAsync([2]);
        await _cluster.PinAsync([1, 2], minimum: 1);
        failures.Cids.AddRange([Cid(2), Cid(3)]);
        Assert.Empty(await StepAsync(copies));
        Assert.Equal(["pin.failed p2"], await PassAsync());
        Assert.Empty(await PassAsync());

        // An idle cluster is asked nothing more.
        var reads = failures.Reads;
        Assert.Empty(await PassAsync());
        Assert.Equal(reads, failures.Reads);

        using var reader = demand.Register();
        Assert.Equal(["pin.replicated"], await PassAsync());

        Task<string[]> PassAsync()
        {
            _cluster.Pass(TimeSpan.FromSeconds(20));
            return StepAsync(copies);
        }
    }

    [Fact]
    public async Task Joins_and_removals_get_one_event_and_a_removed_peer_is_not_away()
    {
        Peer.HaveFreeSpace(4);
        _cluster.Peerset.Members.Remove(Id(4));
        Assert.Empty(await StepAsync(Peer.Create<MemberObserver>()));
        _cluster.Peerset.Members.Add(Id(4));
        _cluster.Peerset.Members.Remove(Id(2));
        Assert.Equal(["peer.joined p4", "peer.removed p2"], await StepAsync(Peer.Create<MemberObserver>()));
        Assert.Empty(await StepAsync(Peer.Create<MemberObserver>()));

        var peers = Peer.Create<PeerObserver>();
        _cluster.Kill(2);
        peers.OnAlert(Id(2));
        Assert.Empty(await StepAsync(peers));
    }

    [Fact]
    public async Task A_rebalance_is_running_until_its_last_move_is_confirmed()
    {
        var jobs = Peer.Create<JobObserver>((PeerId _, V1.ScrubRequest _, CancellationToken _) => Task.FromResult(new V1.ScrubResponse()));
        var rebalance = Peer.Get<Figures.IRebalanceTracker>();
        Peer.Copies.Confirms = false;
        await _cluster.PinAsync([1]);
        await _cluster.Commands.StartAsync(ClusterJobType.Rebalance, default, default);
        await _cluster.Commands.MoveAsync(Cid(1), [Id(2)], default);
        await StepAsync(jobs);
        await _cluster.Commands.CancelAsync(ClusterJobType.Rebalance, default, default);
        await StepAsync(jobs);
        Assert.True(rebalance.IsRunning);
        Assert.Equal(1, (await _cluster.Survey.SurveyMovesInProgressAsync(default)).Confirming);

        Peer.Copies.Confirms = true;
        await _cluster.RunAsync();
        Assert.Equal(["job.ended rebalance"], await StepAsync(jobs));
        Assert.False(rebalance.IsRunning);
    }

    [Fact]
    public async Task Many_waiting_pins_all_get_their_event_and_leave_no_rows()
    {
        var copies = ObserveCopies();
        _cluster.Set(1, CopyState.Waiting);
        await _cluster.PinAsync([1], count: 600);
        Assert.Empty(await StepAsync(copies));
        await Peer.UnpinAsync(7);
        _cluster.Set(1, CopyState.Good);
        Assert.Equal(599, (await StepAsync(copies)).Length);
        Assert.Empty(Peer.Database.ReadRows(ObserverKeys.ShortPins, 1));
    }

    [Fact]
    public async Task Users_with_the_same_content_see_only_their_own_events_and_names()
    {
        var copies = ObserveCopies();
        var ids = new PinningRequestIds(Peer.Clock);
        var anna = new PinningRequest { Id = ids.Next(), Cid = Cid(1), Owner = "anna", Name = "hers" };
        await Peer.ForceAsync(anna.ToPin(), Request(1, Factors(1, 1) with { Name = "shared" }) with { Allocations = [Id(1)] });
        await StepAsync(copies);
        _cluster.Pass(TimeSpan.FromMinutes(1));
        var ben = anna with { Id = ids.Next(), Owner = "ben", Name = "his" };
        await Peer.ForceAsync(ben.ToPin());
        await StepAsync(copies);
        Assert.Equal(["pin.added hers", "pin.replicated hers"], Read("anna"));
        Assert.Equal(["pin.added his", "pin.replicated his"], Read("ben"));

        await Peer.ForceAsync((ben with { Failure = "over quota" }).ToPin());
        using (var transaction = Peer.State.Begin())
        {
            transaction.Remove(anna.ToPin().Cid);
            transaction.Commit(Durability.Buffered);
        }

        Assert.Equal(("pin.removed hers", "pin.failed his"), (Read("anna")[^1], Read("ben")[^1]));
        Assert.Equal(["request.added his", "request.failed his", "request.removed hers"], Read(null)[^3..]);
        Assert.Empty(Read("cleo"));

        List<string> Read(string? owner) => Peer.State.ReadEvents(new(EventTypes.Select([]), owner)).ConvertAll(e => $"{e.Type} {e.Name}");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task A_user_hears_nothing_of_the_moment_before_its_pin_also_if_the_clock_of_the_requests_is_ahead(int seconds)
    {
        var copies = ObserveCopies();
        var clock = new FakeTimeProvider(Peer.Clock.GetUtcNow().AddSeconds(seconds));
        var ids = new PinningRequestIds(clock);
        var anna = new PinningRequest { Id = ids.Next(), Cid = Cid(1), Owner = "anna" };
        await Peer.ForceAsync(anna.ToPin(), Request(1, Factors(1, 1)) with { Allocations = [Id(1)] });
        await StepAsync(copies);

        _cluster.Pass(TimeSpan.FromMilliseconds(10));
        clock.Advance(TimeSpan.FromMilliseconds(10));
        await Peer.ForceAsync((anna with { Id = ids.Next(), Owner = "ben" }).ToPin());
        await StepAsync(copies);

        foreach (var owner in (string[])["anna", "ben"])
            Assert.Equal(["pin.added", "pin.replicated"], Peer.State.ReadEvents(new(EventTypes.Select([]), owner)).Select(e => e.Type));
    }

    [Fact]
    public async Task A_peer_is_away_once_and_back_also_after_a_restart()
    {
        var peers = Peer.Create<PeerObserver>();
        _cluster.Kill(2);
        peers.OnAlert(Id(1));
        peers.OnAlert(Id(2));
        Assert.Equal(["peer.away p2 its pings have stopped"], await StepAsync(peers));
        peers = Peer.Create<PeerObserver>();
        peers.OnAlert(Id(2));
        Assert.Empty(await StepAsync(peers));
        Peer.HaveFreeSpace(1, 2);
        Assert.Equal(["peer.back p2"], await StepAsync(peers));
    }

    [Fact]
    public async Task Jobs_start_with_one_event_and_end_with_one_after_their_last_copy()
    {
        var scrub = new Contracts.V1.ScrubResponse { Remaining = 1, Damaged = 2 };
        var jobs = Peer.Create<JobObserver>((PeerId _, V1.ScrubRequest _, CancellationToken _) => Task.FromResult(scrub));
        Peer.State.Jobs.Removed += jobs.OnJobRemoved;
        await _cluster.PinAsync([1]);
        await _cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        Assert.Equal(["job.started drain p1"], await StepAsync(jobs));
        await _cluster.Commands.CancelAsync(ClusterJobType.Drain, Id(1), default);
        Assert.Equal(["job.ended drain p1 it was withdrawn"], await StepAsync(jobs));

        Peer.Copies.Confirms = false;
        await _cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        await _cluster.RunAsync();
        Assert.Equal(["job.started drain p1"], await StepAsync(jobs));
        Peer.Copies.Confirms = true;
        await _cluster.RunAsync();
        Assert.Equal(["job.ended drain p1"], await StepAsync(jobs));
        await _cluster.Commands.CancelAsync(ClusterJobType.Drain, Id(1), default);
        await _cluster.Commands.StartAsync(ClusterJobType.Repair, default, default);
        jobs.OnScrubStarted(Id(2), default);
        jobs.OnScrubStarted(Id(2), default);
        Assert.Equal(["job.started repair"], await StepAsync(jobs));
        Assert.Single(Peer.State.ReadEvents(new(EventTypes.Select([EventTypes.JobStarted]))), static each => each.Job == "scrub");
        await _cluster.RunAsync();
        scrub.Remaining = 0;
        Assert.Equal(["job.ended repair", "job.ended scrub p2 2 copies are damaged"], await StepAsync(jobs));

        // No step sees this order.
        await _cluster.Commands.StartAsync(ClusterJobType.Repair, default, default);
        await _cluster.RunAsync();
        Assert.Equal(["job.started repair", "job.ended repair"], await StepAsync(jobs));

        var cursor = Peer.State.Journal.End.ToString();
        jobs.OnCompleted(new(JobKind.Expiry), default);
        jobs.OnCompleted(new(JobKind.Expiry), new() { Changed = 1 });
        Assert.Equal("expiry", Assert.Single(Peer.State.ReadEvents(new(EventTypes.Select([])), cursor)).Job);
    }

    private CopyObserver ObserveCopies()
    {
        var demand = new CopyDemand(Peer.State, Peer.Clock);
        demand.Register().Dispose();
        return Peer.Create<CopyObserver>(demand);
    }

    /// <summary>Makes more steps than any test needs, and returns their events.</summary>
    private async Task<string[]> StepAsync(IWorker observer)
    {
        var cursor = Peer.State.Journal.End.ToString();
        for (var i = 0; i < 8; i++)
            await observer.StepAsync(default);
        var events = Peer.State.ReadEvents(new(EventTypes.Select([])), cursor);
        return [.. events.Select(e => string.Join(' ', new[] { e.Type, e.Job, e.PeerName, e.Reason }.Where(text => text != "")))];
    }

    private sealed class FakeFailedPins : IFailedPinSource
    {
        public int CountPeers() => 3;

        public List<Ipld.Cid> Cids { get; } = [];

        public int Reads { get; private set; }

        public Task<(IReadOnlyCollection<Ipld.Cid> Failed, bool IsBusy)> ReadAsync(CancellationToken cancellationToken)
        {
            Reads++;
            return Task.FromResult<(IReadOnlyCollection<Ipld.Cid>, bool)>((Cids, false));
        }
    }
}
