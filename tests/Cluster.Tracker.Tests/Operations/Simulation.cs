using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>
/// Simulates a changing pinset, an unreliable IPFS daemon, and crashes of connector and tracker, from one seed and in virtual time. <see cref="Run"/> checks the
/// invariants after every event, then ends all faults and checks the final state.
/// </summary>
internal sealed class Simulation
{
    private const int Cids = 40;

    private readonly Random _random;
    private readonly int _owners;
    private readonly OperationTrackerFixture _bench;
    private readonly Dictionary<int, (bool Here, int Depth, PinsetEntryType Kind)> _pinset = [];
    private readonly Dictionary<Cid, IpfsPinStatus> _daemon = [];
    private readonly Dictionary<ulong, DateTimeOffset> _ends = [];
    private readonly Dictionary<Cid, int> _numbers = Enumerable.Range(0, Cids).ToDictionary(OperationTrackerFixture.CidOf);
    private (DateTimeOffset AsOf, Dictionary<Cid, IpfsPinStatus> Pins)? _listed;
    private bool _daemonUp = true;
    private bool _connected = true;
    private double _failureRate = 0.2;
    private DateTimeOffset _pausedUntil;

    public Simulation(int seed)
    {
        _random = new Random(seed);
        _owners = seed % 2 == 0 ? 1 : 6;
        _bench = new OperationTrackerFixture(new TrackerOptions
        {
            ConcurrentPins = 1 + _random.Next(4),
            PriorityPinMaxRetries = 1 + _random.Next(3),
            MaxPinQueueSize = _random.Next(2) == 0 ? 6 : 1000,
            StallDelay = TimeSpan.FromMilliseconds(_random.Next(2) == 0 ? 700 : 5000),
            MaxStalledPins = 1 + _random.Next(3),
            MaxSharedSearches = 1,
            MaxExtraPins = _random.Next(4),
            FetchTurn = TimeSpan.FromSeconds(2),
            SearchTurn = TimeSpan.FromSeconds(2),

            // Otherwise the end would have to wait for days.
            MaxSearchDelay = TimeSpan.Zero,
        });
    }

    public void Run(int events)
    {
        for (var i = 0; i < events; i++)
        {
            Step();
            Check();
        }

        Heal();
    }

    private void Step()
    {
        switch (_random.Next(100))
        {
            case < 3:
                _bench.Tracker.Scheduler.Expedite(OperationTrackerFixture.CidOf(_random.Next(Cids)), _bench.Now);
                _bench.Take();
                break;
            case < 30:
                Change();
                break;
            case < 33:
                _bench.Recover(_random.Next(Cids));
                break;
            case < 36 when _daemon.Count > 0:
                _daemon.Remove(_daemon.Keys.ElementAt(_random.Next(_daemon.Count)));
                break;
            case < 39:
                CompareWithDaemon(recover: _random.Next(2) == 0);
                break;
            case < 41 when _listed is { } listed:
                // Changes after the listing must take precedence over it.
                Observe(listed.Pins, listed.AsOf, recover: _random.Next(2) == 0);
                _listed = null;
                break;
            case < 41:
                _listed = (_bench.Now, new Dictionary<Cid, IpfsPinStatus>(_daemon));
                break;
            case < 44:
                _daemonUp = !_daemonUp;
                break;
            case < 47 when _daemonUp == _bench.Tracker.Scheduler.IsDaemonAway:
                ReportHealth();
                break;
            case < 47:
                ToggleConnector();
                break;
            case < 48:
                DropRequests();
                _ends.Clear();
                _bench.Restart();
                _connected = true;
                _pausedUntil = default;
                break;
            case < 49:
                Snapshot();
                break;
            case < 53:
                ConfirmCopies();
                break;
            case < 60 when _bench.Requests.Count > 0:
                _bench.Tracker.Scheduler.Progressed(_bench.Requests.Keys.ElementAt(_random.Next(_bench.Requests.Count)), _bench.Now, 9, 9);
                break;
            default:
                Advance(TimeSpan.FromMilliseconds(_random.Next(1, 2000)));
                break;
        }

        Schedule();
    }

    /// <summary>The tracker hears of the IPFS daemon's state some time after a change, or not at all.</summary>
    private void ReportHealth()
    {
        if (_daemonUp)
            _bench.Tracker.Scheduler.DaemonReturned(_bench.Now);
        else
            _bench.Tracker.Scheduler.DaemonLost(_bench.Now);
        _pausedUntil = default;
        _bench.Take();
    }

    private void ConfirmCopies()
    {
        _bench.Confirm(_bench.RequestConfirmations());
    }

    private void Change()
    {
        var number = _random.Next(Cids);
        if (_pinset.TryGetValue(number, out var present) && _random.Next(2) == 0)
        {
            _pinset.Remove(number);
            _bench.Untrack(number, wasRemote: !present.Here && present.Kind != PinsetEntryType.Meta);
            return;
        }

        var kind = present.Kind != 0 ? present.Kind : _random.Next(10) == 0 ? PinsetEntryType.Meta : PinsetEntryType.Data;
        // A recursive pin cannot become direct (3.1), the other way round it can.
        var depth = present is { Here: true, Depth: -1 } || _random.Next(3) > 0 ? -1 : 0;
        _pinset[number] = (_random.Next(4) > 0, depth, kind);
        if (kind == PinsetEntryType.Data && depth == -1 && _random.Next(3) == 0)
            _bench.Update(number ^ _random.Next(4), number, _pinset[number].Here);
        else
            Track(number);
    }

    private void Track(int number)
    {
        var (here, depth, kind) = _pinset[number];
        var created = _bench.Now - (_random.Next(4) == 0 ? TimeSpan.FromDays(2) : TimeSpan.Zero);
        var entry = OperationTrackerFixture.Wanted(number, created, here, depth, kind);
        var owner = (ulong)_random.Next(_owners);
        ulong[] others = _owners > 1 && number % 3 == 0 ? [(owner + 1) % (ulong)_owners] : [];
        _bench.Tracker.Track(entry with { Owner = owner, OtherOwners = others, AddsHolder = _random.Next(5) == 0 }, _bench.Now);
        _bench.Take();
    }

    private void Snapshot()
    {
        _bench.Tracker.Snapshot.Begin();
        foreach (var number in _pinset.Keys.OrderBy(OperationTrackerFixture.CidOf))
            Track(number);
        for (var at = _bench.Tracker.Snapshot.Sweep(null, 7, _bench.Now); at is not null;)
            at = _bench.Tracker.Snapshot.Sweep(at, 7, _bench.Now);
        _bench.Take();
    }

    private void ToggleConnector()
    {
        _connected = !_connected;
        if (_connected)
        {
            _bench.Connect();
            return;
        }

        DropRequests();
        _bench.Disconnect();
        _ends.Clear();
    }

    /// <summary>Drops active requests, which may or may not have had an effect.</summary>
    private void DropRequests()
    {
        foreach (var action in _bench.Requests.Values)
        {
            if (_random.Next(2) == 0)
                TakeEffect(action);
        }
    }

    private void CompareWithDaemon(bool recover) => Observe(_daemon, _bench.Now, recover);

    private void Observe(Dictionary<Cid, IpfsPinStatus> pins, DateTimeOffset asOf, bool recover)
    {
        foreach (var row in _bench.Index.Rows.Where(r => r.RequiresVerification || r.State == TrackedPinState.PinQueued).ToArray())
        {
            _bench.Tracker.Observe(row.Cid, pins.GetValueOrDefault(row.Cid), asOf, _bench.Now);
            _bench.Take();
            if (recover && _bench.State(_numbers[row.Cid]) == TrackedPinState.UnexpectedlyUnpinned)
                _bench.Recover(_numbers[row.Cid]);
        }
    }

    /// <summary>Gives new requests an end, and has cancelled ones end soon.</summary>
    private void Schedule()
    {
        foreach (var id in _bench.Requests.Keys)
        {
            if (!_ends.ContainsKey(id))
                _ends[id] = _bench.Now + TimeSpan.FromMilliseconds(_random.Next(1, 1500));
            if (_bench.Cancelled.Contains(id))
                _ends[id] = Min(_ends[id], _bench.Now + TimeSpan.FromMilliseconds(_random.Next(1, 900)));
        }
    }

    private void Advance(TimeSpan time)
    {
        var until = _bench.Now + time;
        while (true)
        {
            Schedule();
            var (id, end) = _ends.OrderBy(e => e.Value).FirstOrDefault();
            if (id == 0 || end > until)
                break;
            _ends.Remove(id);
            if (end > _bench.Now)
                _bench.Tick(end - _bench.Now);
            if (_bench.Requests.ContainsKey(id))
                Finish(id);
            Check();
        }

        _bench.Tick(until - _bench.Now);
    }

    private void Finish(ulong id)
    {
        var action = _bench.Requests[id];
        if (_bench.Cancelled.Contains(id))
        {
            if (_random.Next(2) == 0)
                TakeEffect(action);
            if (_random.Next(2) == 0)
                _bench.Complete(id);
            else
                _bench.Fail(id, "cancelled", RequestFailureKind.Returned);
        }
        else if (!_daemonUp)
        {
            _pausedUntil = _bench.Now + _bench.Settings.ProbeInterval;
            _bench.Fail(id, "connection refused", RequestFailureKind.DaemonAway);
        }
        else if (_random.NextDouble() < _failureRate)
        {
            _bench.Fail(id, "no", _random.Next(3) == 0 ? RequestFailureKind.Returned : RequestFailureKind.Refused);
        }
        else
        {
            TakeEffect(action);
            _bench.Complete(id, action is StartCheck check ? _daemon.GetValueOrDefault(check.Cid) : IpfsPinStatus.Unpinned);
        }
    }

    private void TakeEffect(TrackerCommand action)
    {
        if (action is StartCheck)
            return;
        if (action is StartUnpin { Permit.Check.Kind: SpareKind.Narrowed } narrowing)
            _daemon[narrowing.Cid] = IpfsPinStatus.Direct;
        else if (action is not StartPin pin)
            _daemon.Remove(OperationTrackerFixture.CidOf(action));
        else if (_daemon.GetValueOrDefault(pin.Pin.Cid) != IpfsPinStatus.Recursive)
            _daemon[pin.Pin.Cid] = pin.Pin.MaxDepth == 0 ? IpfsPinStatus.Direct : IpfsPinStatus.Recursive;
    }

    private void Check()
    {
        var limit = _bench.Settings.ConcurrentPins;
        var counts = _bench.Tracker.Scheduler.Counts;
        // Fetches, repairs and the pins of uploads have their own slots. A cancelled search counts until its request has ended.
        var slots = (3 * limit) + _bench.Settings.MaxExtraPins;
        var wanted = _bench.Requests.Count(request => request.Value is StartPin && !_bench.Cancelled.Contains(request.Key));
        Assert.InRange(wanted, 0, slots + _bench.Settings.MaxStalledPins);
        Assert.InRange(counts.Pinning, 0, slots + _bench.Settings.MaxStalledPins + slots);
        Assert.InRange(counts.Unpinning, 0, limit);
        Assert.InRange(counts.LookingUp, 0, limit);
        Assert.Equal(_bench.Requests.Count, counts.Pinning + counts.Unpinning + counts.LookingUp);
        Assert.True(counts is { PriorityQueued: >= 0, NormalQueued: >= 0, UnpinQueued: >= 0 });
        // At most one request per CID: a pin and an unpin must not run concurrently in the IPFS daemon.
        Assert.Equal(_bench.Requests.Count, _bench.Requests.Values.Select(OperationTrackerFixture.CidOf).Distinct().Count());
        if (_connected && !_bench.Tracker.Scheduler.IsDaemonAway && _bench.Now >= _pausedUntil && counts.Pinning < limit)
            Assert.Equal(_bench.Tracker.Scheduler.QueuedSearches, counts.PriorityQueued + counts.NormalQueued);
        foreach (var row in _bench.Index.Rows)
        {
            if (row.InPinset)
                Assert.True(_pinset.ContainsKey(_numbers[row.Cid]));
            if (row.State is TrackedPinState.PinError or TrackedPinState.UnpinError)
                Assert.NotNull(row.RetryAt);
        }

        foreach (var number in _pinset.Keys.Where(number => _pinset[number].Here || _daemon.ContainsKey(OperationTrackerFixture.CidOf(number))))
            Assert.NotEqual(TrackedPinState.Unpinned, _bench.State(number));
    }

    private void Heal()
    {
        _failureRate = 0;
        _daemonUp = true;
        ReportHealth();
        if (!_connected)
            ToggleConnector();

        // With a queue of six, 40 pins need some rounds.
        for (var i = 0; i < 9; i++)
        {
            CompareWithDaemon(recover: true);
            ConfirmCopies();
            Advance(_bench.Settings.PinRecoverInterval + TimeSpan.FromSeconds(60));
        }

        Assert.Empty(_bench.Requests);
        Assert.Equal(default, _bench.Tracker.Scheduler.Counts);
        for (var number = 0; number < Cids; number++)
        {
            var inDaemon = _daemon.GetValueOrDefault(OperationTrackerFixture.CidOf(number));
            if (!_pinset.TryGetValue(number, out var pin))
            {
                Assert.Equal(TrackedPinState.Unpinned, _bench.State(number));
                Assert.Equal(IpfsPinStatus.Unpinned, inDaemon);
            }
            else if (pin.Kind == PinsetEntryType.Meta)
            {
                Assert.Equal(TrackedPinState.Sharded, _bench.State(number));
            }
            else if (!pin.Here)
            {
                // A real IPFS daemon keeps a recursive pin when a direct one is released, and the tracker keeps a row for that.
                var row = _bench.View(number).Pin;
                Assert.True(row is null or { State: TrackedPinState.Remote, NeededVersions.Count: > 0 }
                    || (pin.Depth == 0 && row.KeepsRecursivePin));
                Assert.Equal(IpfsPinStatus.Unpinned, inDaemon);
            }
            else
            {
                Assert.Equal(TrackedPinState.Pinned, _bench.State(number));
                Assert.True(inDaemon == IpfsPinStatus.Recursive || (pin.Depth == 0 && inDaemon == IpfsPinStatus.Direct));
            }
        }

        Assert.Null(_bench.Tracker.Scheduler.NextWake);
    }

    private static DateTimeOffset Min(DateTimeOffset a, DateTimeOffset b) => a < b ? a : b;
}

public class SimulationTests
{
    [Fact]
    public void Nothing_is_lost_and_everything_ends_as_the_pinset_wants_it()
    {
        for (var seed = 0; seed < 150; seed++)
            RunSeed(seed, 300);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Nothing_is_lost_in_a_long_life()
    {
        for (var seed = 1000; seed < 3000; seed++)
            RunSeed(seed, 1500);
    }

    private static void RunSeed(int seed, int events)
    {
        try
        {
            new Simulation(seed).Run(events);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"seed {seed}: {e.Message}", e);
        }
    }
}
