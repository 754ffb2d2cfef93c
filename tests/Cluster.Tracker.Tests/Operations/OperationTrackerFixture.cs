using System.Buffers.Binary;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>An operation tracker with a manual clock; the tests take the role of the connector.</summary>
internal sealed class OperationTrackerFixture
{
    public static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public OperationTrackerFixture(TrackerOptions? settings = null, bool connected = true)
    {
        Settings = settings ?? new TrackerOptions();
        Tracker = new OperationTracker(Index, Settings);
        Pass(TimeSpan.Zero);
        if (connected)
            Tracker.Scheduler.Connected(Now);
    }

    public InMemoryPinIndex Index { get; } = new();

    public TrackerOptions Settings { get; }

    public OperationTracker Tracker { get; private set; }

    public DateTimeOffset Now { get; private set; } = Start;

    public TimeSpan Uptime { get; private set; }

    /// <summary>Requests that the connector has and that have not ended.</summary>
    public Dictionary<ulong, TrackerCommand> Requests { get; } = [];

    /// <summary>The result of the rounds that <see cref="Take"/> makes for new marks. With null, the test runs the checks itself.</summary>
    public Round? Round { get; set; } = new([], HasMajority: true);

    public HashSet<ulong> Cancelled { get; } = [];

    /// <summary>A CID with inline data.</summary>
    public static Cid CidOf(int number)
    {
        Span<byte> bytes = [1, 0x55, 0, 4, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(bytes[4..], number);
        return Cid.FromBytes(bytes);
    }

    public static PinsetEntry Wanted(int number, DateTimeOffset? created = null, bool here = true, int depth = -1, PinsetEntryType kind = PinsetEntryType.Data) =>
        new() { Cid = CidOf(number), ShouldBePinnedHere = here, Created = created ?? Start, MaxDepth = depth, Kind = kind };

    public void Pass(TimeSpan time)
    {
        Uptime += time;
        StepClock(time);
    }

    /// <summary>Moves only the time of day.</summary>
    public void StepClock(TimeSpan step)
    {
        Now += step;
        Tracker.Advance(Now, Uptime);
    }

    public void Tick(TimeSpan time)
    {
        Pass(time);
        Tracker.Tick(Now);
        Take();
    }

    public void Track(
        int number, bool here = true, int depth = -1, PinsetEntryType kind = PinsetEntryType.Data, DateTimeOffset? created = null,
        uint source = 0)
    {
        Tracker.Track(Wanted(number, created ?? Now, here, depth, kind) with { Source = source }, Now);
        Take();
    }

    public void Update(int from, int to, bool here = true)
    {
        Tracker.Track(Wanted(to, Now, here) with { PinUpdate = CidOf(from) }, Now);
        Take();
    }

    /// <summary>Reviews all waiting copies, and begins the checks that need confirmations.</summary>
    public IReadOnlyList<DeletionCheck> RequestConfirmations()
    {
        foreach (var row in Index.Rows.Where(row => row.Spare is not null))
            Tracker.Deletions.Enqueue(row.Cid);
        Take();
        return Tracker.Deletions.Begin(Tracker.Deletions.Moves, Now);
    }

    public void Confirm(IReadOnlyList<DeletionCheck> checks)
    {
        var confirmations = checks.ToDictionary(check => check.Cid, _ => (string?)null);
        Tracker.Deletions.Conclude(checks, Find(checks) with { Confirmations = confirmations }, Now);
        Take();
    }

    /// <summary>Returns the findings of a pinset that agrees with the marks.</summary>
    public Findings Find(IEnumerable<DeletionCheck> checks)
    {
        var records = checks.Where(check => check.Kind != SpareKind.Removed)
            .Select(check => (check.Kind == SpareKind.Moved ? Wanted(0, here: false) : Wanted(0, depth: 0)) with { Cid = check.Cid });
        return new(records.ToDictionary(record => record.Cid)) { Round = Round };
    }

    public void Untrack(int number, bool wasRemote = false)
    {
        Tracker.Untrack(CidOf(number), Now, wasRemote);
        Take();
    }

    public bool Recover(int number)
    {
        var queued = Tracker.Recover(CidOf(number), Now);
        Take();
        return queued;
    }

    public PinStatus View(int number) => Tracker.View(CidOf(number));

    public TrackedPinState State(int number) => View(number).State;

    public ulong RequestOf(int number) => Requests.Single(r => CidOf(r.Value) == CidOf(number) && !Cancelled.Contains(r.Key)).Key;

    public void Complete(int number) => Complete(RequestOf(number));

    public void Complete(ulong id, bool isPinned = false) => Complete(id, isPinned ? IpfsPinStatus.Recursive : IpfsPinStatus.Unpinned);

    public void Complete(ulong id, IpfsPinStatus found)
    {
        Forget(id);
        Tracker.Scheduler.Completed(id, Now, found);
        Take();
    }

    public void Fail(int number, string error = "no such content", RequestFailureKind kind = RequestFailureKind.Refused) =>
        Fail(RequestOf(number), error, kind);

    public void Fail(ulong id, string error, RequestFailureKind kind = RequestFailureKind.Refused)
    {
        Forget(id);
        Tracker.Scheduler.Failed(id, error, kind, Now);
        Take();
    }

    /// <summary>The process dies and a new one begins.</summary>
    public void Restart()
    {
        Requests.Clear();
        Cancelled.Clear();
        Tracker = new OperationTracker(Index, Settings, Tracker.Snapshot.Generation);
        Pass(TimeSpan.Zero);
        Tracker.Load(Now);
        foreach (var row in Index.Rows)
            Tracker.Deletions.Enqueue(row.Cid);
        Tracker.Scheduler.Connected(Now);
        Take();
    }

    public void Disconnect()
    {
        Tracker.Scheduler.Disconnected();
        Requests.Clear();
        Cancelled.Clear();
        Assert.Empty(Tracker.Scheduler.DequeueCommands());
    }

    public void Connect()
    {
        Tracker.Scheduler.Connected(Now);
        Take();
    }

    /// <summary>The IPFS daemon is known to be away.</summary>
    public void Lose()
    {
        Tracker.Scheduler.DaemonLost(Now);
        Take();
    }

    /// <summary>The IPFS daemon is back.</summary>
    public void Return()
    {
        Tracker.Scheduler.DaemonReturned(Now);
        Take();
    }

    public void Take()
    {
        while (Round is not null && Tracker.Deletions.Begin(Tracker.Deletions.Removals, Now) is [_, ..] checks)
            Tracker.Deletions.Conclude(checks, Find(checks), Now);
        foreach (var action in Tracker.Scheduler.DequeueCommands())
        {
            if (action is CancelOperation)
                Cancelled.Add(action.Id);
            else
                Requests.Add(action.Id, action);
        }
    }

    public static Cid CidOf(TrackerCommand action) => action switch
    {
        StartPin pin => pin.Pin.Cid,
        StartUnpin unpin => unpin.Cid,
        StartCheck check => check.Cid,
        _ => default,
    };

    private void Forget(ulong id)
    {
        Requests.Remove(id);
        Cancelled.Remove(id);
    }
}
