using Cluster.Hosting;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Evidence;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tracker.Operations;

/// <summary>
/// State machine of the tracker. Does no I/O: changes of the pinset and results of the connector are inputs, requests to the IPFS daemon are returned as
/// <see cref="TrackerCommand"/>s. Queued and active operations are in memory; completed and failed items only in the <see cref="IPinIndex"/>. Not thread-safe.
/// </summary>
public sealed partial class OperationTracker(IPinIndex index, TrackerOptions settings, uint generation = 0, ILogger? logger = null)
{
    /// <summary>Error of an operation that found the queue full, as in v1.1.6.</summary>
    public const string QueueFullError = "pin/unpin operation queue is full. Try increasing max_pin_queue_size";

    // More lookups than this need not wait in memory: their rows are due for retry anyway.
    private const int MaxLookups = 10_000;

    private readonly Dictionary<Cid, Operation> _byCid = [];
    private readonly Dictionary<Cid, Operation> _ending = [];
    private readonly Dictionary<ulong, Operation> _running = [];
    private readonly Queue<(DateTimeOffset At, Operation Operation)> _cancelled = new();
    private readonly OperationQueue _priority = new();
    private readonly OperationQueue _normal = new();
    private readonly OperationQueue _unpins = new();
    private readonly OperationQueue _lookups = new();
    private readonly List<TrackerCommand> _actions = [];
    private readonly ActiveOperations _active = new();
    private readonly int[] _runningOf = new int[3];
    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private ulong _lastId;
    private int _priorityStartsSinceNormal;
    private bool _connected;
    private bool _pinsetReplaced;

    /// <summary>Number of the last snapshot of the pinset.</summary>
    public uint Generation { get; private set; } = generation;

    /// <summary>The checks of the local copies.</summary>
    public CopyChecks Checks { get; } = new(index, settings);

    /// <summary>The only source of unpins.</summary>
    public DeletionChecks Deletions => field ??= new(index, settings, this, _logger);

    public SpareMarker Marks => field ??= new(index, settings, Deletions);

    /// <summary>Whether nothing is deleted, because the index or the pinset may be as old as a backup.</summary>
    public bool UnpinsHeld { get; private set; }

    /// <summary>The number of unpins that have passed their checks and wait for their turn.</summary>
    public int PermittedUnpins => _unpins.Count;

    /// <summary>Whether a snapshot of the pinset is being read.</summary>
    public bool InSnapshot { get; private set; }

    /// <summary>Numbers of queued and active operations; cancelled requests that have not ended count as active.</summary>
    public QueueCounts Counts => new(
        _priority.Count, _normal.Count, (int)index.Count(TrackedPinState.UnpinQueued) - RunningRemovals,
        _runningOf[0] + _stalled.Count, _runningOf[1], _runningOf[2]);

    private int RunningRemovals => _running.Values.Count(static o => o is { Cancelled: false, Permit.Check.Kind: SpareKind.Removed });

    /// <summary>Time of the next call of <see cref="Tick"/>; null if none is needed.</summary>
    public DateTimeOffset? NextWake
    {
        get
        {
            var next = Earlier(NextDelayedStart, _nextStallCheck);
            if (!IsDaemonAway && index.NextRetry is { } retry)
                next = Earlier(next, retry > _retriesFrom ? retry : _retriesFrom);
            return _cancelled.TryPeek(out var oldest) ? Earlier(next, oldest.At + settings.CancelGrace) : next;
        }
    }

    /// <summary>Returns the pending actions in order; each is returned once.</summary>
    public IReadOnlyList<TrackerCommand> DequeueCommands()
    {
        if (_actions.Count == 0)
            return [];
        var taken = _actions.ToArray();
        _actions.Clear();
        return taken;
    }

    /// <summary>Continues the pins that were queued or active when the last process ended.</summary>
    public void Load(DateTimeOffset now)
    {
        Checks.Restarted(now);
        var found = new List<Operation>();
        Cid? after = null;
        while (index.Page(TrackedPinState.PinQueued, after, 1000) is { Count: > 0 } page)
        {
            found.AddRange(page.Select(pin => NewOperation(OperationType.Pin, pin.Cid, pin.Attempts, pin.Priority, pin.Since)));
            after = page[^1].Cid;
        }

        found.Sort((a, b) => a.Since.CompareTo(b.Since));
        foreach (var operation in found)
            Add(operation);
        StartNext(now);
    }

    /// <summary>An entry of the pinset was written.</summary>
    public void Track(PinsetEntry wanted, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(wanted);
        index.TryGet(wanted.Cid, out var before);
        _byCid.TryGetValue(wanted.Cid, out var operation);
        Deletions.Void(wanted.Cid);
        var isChosen = wanted.IsChoosable && before is { IsAllocated: true };
        if ((wanted.ShouldBePinnedHere || isChosen) && wanted.Kind != PinsetEntryType.Meta)
            TrackHeld(wanted, before, operation, now);
        else
            TrackNotHeld(wanted, before, operation, now);
        StartNext(now);
    }

    /// <summary>Handles a removed entry of the pinset. Every peer whose IPFS daemon may have it marks it as spare.</summary>
    /// <param name="cid">The content.</param>
    /// <param name="now">The current time.</param>
    /// <param name="wasRemote">Whether it was allocated to others.</param>
    public void Untrack(Cid cid, DateTimeOffset now, bool wasRemote = false)
    {
        index.TryGet(cid, out var before);
        _byCid.TryGetValue(cid, out var operation);
        Deletions.Void(cid);
        if (before is { State: TrackedPinState.Sharded, MayBePinned: false })
        {
            index.Replace(before, null);
        }
        else if (before is null && wasRemote && !InSnapshot && index.Omissions.UncheckedFrom is null)
        {
            // Only a pin made by hand since the last write of the record can be there. The lookup drops the mark if there is none.
            if (TryAcquireSingleRequest(now))
            {
                Marks.MarkRemoved(null, cid, now);
                Add(NewOperation(OperationType.Lookup, cid, 0, false, now));
            }
        }
        else
        {
            Cancel(operation, now);
            Marks.MarkRemoved(before, cid, now);
        }

        StartNext(now);
    }

    /// <summary>Handles a removal that may be a repeated one: it counts only for the pin that was submitted at that time.</summary>
    public void UntrackIfSame(Cid cid, DateTimeOffset created, DateTimeOffset now)
    {
        if (index.TryGet(cid, out var pin) && pin.InPinset && pin.Created == created)
            Untrack(cid, now);
    }

    /// <summary>Starts no further checks and unpins, because changes that are still to come may cancel them.</summary>
    public void HoldUnpins() => UnpinsHeld = true;

    /// <summary>Ends <see cref="HoldUnpins"/>.</summary>
    public void ResumeUnpins(DateTimeOffset now)
    {
        UnpinsHeld = false;
        StartNext(now);
    }

    /// <summary>Drops the rows of some removed items; the IPFS daemon keeps their pins. Returns whether there were any.</summary>
    public bool ForgetUnpins(int limit, DateTimeOffset now)
    {
        var page = TrackedPin.RemovedStates.SelectMany(state => index.Page(state, null, limit)).Take(limit).ToList();
        foreach (var pin in page)
            Forget(pin.Cid, now);
        return page.Count > 0;
    }

    /// <summary>Returns whether an operation for a CID is queued or running.</summary>
    public bool IsBusy(Cid cid) => _byCid.ContainsKey(cid);

    /// <summary>Queues a failed or missing item again, also a failed unpin, which v1.1.6 cannot. Returns false if there is nothing to do.</summary>
    public bool Recover(Cid cid, DateTimeOffset now)
    {
        if (_byCid.ContainsKey(cid) || !index.TryGet(cid, out var pin) || !Requeue(pin, now))
            return false;
        StartNext(now);
        return true;
    }

    /// <summary>
    /// Applies the pin status of a CID in the IPFS daemon at the time <paramref name="asOf"/>. Ignored if the item has changed since, or a request for it is active. A
    /// queued pin that the IPFS daemon has already is completed.
    /// </summary>
    public void Observe(Cid cid, IpfsPinStatus kind, DateTimeOffset asOf, DateTimeOffset now)
    {
        if (!index.TryGet(cid, out var pin) || pin.HasChangedAfter(asOf, now))
            return;
        if (_byCid.TryGetValue(cid, out var operation))
        {
            if (operation is not { Kind: OperationType.Pin, Running: false, WasBlocked: false } || !pin.IsSatisfiedBy(kind))
                return;
            Cancel(operation, now);
            MarkPinned(pin, 0, now, now, pin.Route);
            StartNext(now);
            return;
        }

        // A retained copy counts only while it is pinned. The lookup that becomes due also finds a pin of another type.
        if (pin is { State: TrackedPinState.Retained, IsDamaged: false } && pin.IsSatisfiedBy(kind) != pin.HasCopy)
        {
            Deletions.Void(cid);
            index.Replace(pin, pin with { State = TrackedPinState.Remote, MayBePinned = true, MayBeLost = true, RetryAt = now });
        }

        if (!pin.RequiresVerification)
            return;
        var state = pin.IsSatisfiedBy(kind) ? TrackedPinState.Pinned : TrackedPinState.UnexpectedlyUnpinned;
        if (state != pin.State)
            index.Replace(pin, pin with { State = state, Since = now, RetryAt = state == TrackedPinState.Pinned ? null : now + settings.LostPinDelay });
    }

    /// <summary>Handles the request of a peer that retains a copy. A failed pin is queued again, because that peer is a source.</summary>
    public CopyStatus ConfirmCopy(Cid cid, bool direct, DateTimeOffset now, StopTerms? stop = null)
    {
        var pin = InSnapshot ? null : View(cid).Pin;
        if (pin is { State: TrackedPinState.PinError, IsDamaged: false } && (now - pin.Since).Duration() >= settings.Backoff(pin.Attempts))
            Recover(cid, now);
        return ConfirmationRule.Judge(pin, direct, stop, Checks, settings, now);
    }

    /// <summary>Returns the status of one CID according to the index.</summary>
    public PinStatus View(Cid cid)
    {
        index.TryGet(cid, out var pin);
        return View(cid, pin);
    }

    /// <summary>Returns the status of one CID with its committed row. Thread-safe.</summary>
    public PinStatus ViewCommitted(Cid cid, TrackedPin? pin) => _active.Status(cid, pin);

    /// <summary>Call after the changes of the index have been committed.</summary>
    public void OnCommitted() => _active.OnCommitted();

    /// <summary>Returns the status of one CID with a given row.</summary>
    public PinStatus View(Cid cid, TrackedPin? pin)
    {
        if (pin is null)
            return new PinStatus(TrackedPinState.Unpinned, default, 0, false, string.Empty, null);
        if (pin.State is (TrackedPinState.PinQueued or TrackedPinState.UnpinQueued) && _byCid.TryGetValue(cid, out var operation) && operation.Running)
        {
            var state = pin.State == TrackedPinState.PinQueued ? TrackedPinState.Pinning : TrackedPinState.Unpinning;
            return new PinStatus(state, operation.Since, operation.Attempts, operation.Priority, string.Empty, pin)
            {
                Route = operation.Route,
            };
        }

        return new PinStatus(pin.State, pin.Since, pin.Attempts, pin.Priority, pin.Error, pin);
    }

    /// <summary>The CIDs of active requests, without cancelled ones.</summary>
    public IEnumerable<Cid> RunningCids => _running.Values
        .Where(o => !o.Cancelled && o is { Kind: OperationType.Pin } or { Permit.Check.Kind: SpareKind.Removed }).Select(o => o.Cid);

    /// <summary>Time has passed: retries become due, cancelled requests are no longer waited for.</summary>
    public void Tick(DateTimeOffset now)
    {
        while (_cancelled.TryPeek(out var oldest) && oldest.At + settings.CancelGrace <= now)
        {
            _cancelled.Dequeue();
            if (_running.ContainsKey(oldest.Operation.Id))
                Release(oldest.Operation);
        }

        CheckStalls(now);
        // Without an IPFS daemon a retry would only fail again.
        foreach (var pin in IsDaemonAway || now < _retriesFrom ? [] : index.DueForRetry(now, 500))
        {
            if (pin.Spare is SpareKind.Removed or SpareKind.Narrowed)
                Marks.OnDue(pin, now);
            else if (_byCid.ContainsKey(pin.Cid) || !Requeue(pin, now))
                index.Replace(pin, pin with { RetryAt = pin.MayBePinned ? now + settings.Backoff(pin.Attempts) : null });
        }

        StartNext(now);
    }

    /// <summary>Starts a snapshot; the whole pinset follows as calls of <see cref="Track"/>.</summary>
    /// <param name="anotherLife">
    /// Whether the pinset was removed or replaced: items that it lacks were not unpinned by a user, and stay in the IPFS daemon.
    /// </param>
    /// <param name="isResumed">Whether the items of the interrupted snapshot before belong to this one.</param>
    public void BeginSnapshot(bool anotherLife = false, bool isResumed = false)
    {
        _pinsetReplaced = anotherLife;
        if (!isResumed)
            Generation++;

        // The numbers of a replaced pinset do not compare with the noted one.
        if (index.Omissions.UncheckedFrom is not null)
            NoteUnchecked(0);
        InSnapshot = true;
    }

    /// <summary>The snapshot was cut off, and changes follow instead of it.</summary>
    public void CancelSnapshot() => InSnapshot = false;

    /// <summary>
    /// Ends a snapshot: of the next items after the cursor, those that the snapshot lacks are untracked, or only removed from the index if the pinset was replaced.
    /// Returns the cursor for the next call; null at the end.
    /// </summary>
    public Cid? Sweep(Cid? after, int limit, DateTimeOffset now)
    {
        var page = index.Page(after, limit);
        foreach (var pin in page)
        {
            if (!pin.InPinset || pin.Generation == Generation)
                continue;
            if (_pinsetReplaced)
                Forget(pin.Cid, now);
            else
                Untrack(pin.Cid, now);
        }

        if (page.Count == limit)
            return page[^1].Cid;
        InSnapshot = false;
        return null;
    }

    /// <summary>Leaves an item in the IPFS daemon with the removed versions that it needs, because it was lost, not unpinned.</summary>
    private void Forget(Cid item, DateTimeOffset now)
    {
        var queued = new Stack<Cid>([item]);
        while (queued.TryPop(out var cid))
        {
            if (!index.TryGet(cid, out var pin) || (cid != item && pin.InPinset))
                continue;
            Cancel(_byCid.GetValueOrDefault(cid), now);
            Deletions.Void(cid);
            index.Replace(pin, null);
            foreach (var version in pin.NeededVersions)
                queued.Push(version);
        }

        StartNext(now);
    }

    private void TrackHeld(PinsetEntry wanted, TrackedPin? before, Operation? operation, DateTimeOffset now)
    {
        var mayBeLost = (wanted.IsRenewed && before is not { HasCopy: true }) || Checks.MayBeLost(wanted, before, now);
        var row = Row(wanted, before, TrackedPinState.PinQueued, now) with { MayBeLost = mayBeLost };
        var isNarrowed = row is { Kind: PinsetEntryType.Data, MaxDepth: 0 } && MayHaveRecursivePin(before);
        if (isNarrowed)
            row = row with { Stage = SpareStage.Due };
        if (before is null && wanted.IsListed)
        {
            index.Replace(null, WithStateOfCopy(row with { IsCheckUrgent = Checks.SpansRestart(row, now) }));
            return;
        }

        if (operation is { Kind: OperationType.Pin }
            && Invariant.Holds(before is { State: TrackedPinState.PinQueued }, "a pin operation has a queued row", wanted.Cid, _logger))
        {
            // Not queued again: only the options are swapped in. A running request that was sent with another depth is repeated.
            operation.RestartRequired = operation.Running && operation.StartedDepth != wanted.MaxDepth;
            index.Replace(before, row with { Since = before!.Since, Attempts = before.Attempts, Priority = before.Priority });
            return;
        }

        if (operation is null && isNarrowed && before is { State: TrackedPinState.Pinned })
        {
            Marks.MarkNarrowed(before, row with { Since = before.Since }, now);
            return;
        }

        if (operation is null && before is not null && IsUnchanged(before, wanted)
            && (InSnapshot || before.IsDamaged || IsReallocation(before, wanted)))
        {
            index.Replace(before, row with
            {
                State = before.State, Since = before.Since, Attempts = before.Attempts, Priority = before.Priority,
                Error = before.Error, RetryAt = before.RetryAt, IpfsUnavailable = before.IpfsUnavailable, Verification = before.Verification,
                NeededVersions = before.RequiresVerification ? [] : row.NeededVersions, LacksSpace = before.LacksSpace,
            });
            return;
        }

        Cancel(operation, now);
        QueuePin(before, row, before is { State: TrackedPinState.PinError } ? before.Attempts : 0, now, wanted.Source);
    }

    /// <summary>Tracks an item that is allocated to others, or a meta pin.</summary>
    private void TrackNotHeld(PinsetEntry wanted, TrackedPin? before, Operation? operation, DateTimeOffset now)
    {
        var isMeta = wanted.Kind == PinsetEntryType.Meta;
        if (!isMeta && before is null && wanted.PinUpdate is null && !_ending.ContainsKey(wanted.Cid) && !TryAcquireSingleRequest(now))
        {
            NoteOmitted(wanted.Sequence);
            return;
        }

        // Shards hold all blocks of their file, and no peer would ever confirm the root for an earlier version that waits for it.
        var row = isMeta
            ? Row(wanted, before, TrackedPinState.Sharded, now) with { NeededVersions = [] }
            : Row(wanted, before, TrackedPinState.Remote, now) with { MayBeLost = HasLostPin(before) };
        Cancel(operation, now);

        // An add may have pinned the content before it wrote the record again. A meta pin was never pinned.
        var wasAbsent = before is { State: TrackedPinState.Remote or TrackedPinState.Sharded, MayBePinned: false };
        if (!isMeta && operation is null && before is { HasCopy: true } && (before.MaxDepth != 0 || wanted.MaxDepth == 0))
            Marks.MarkMoved(before, row);
        else if (isMeta ? wasAbsent || before is null : wasAbsent && InSnapshot)
            StoreOrOmit(before, row);
        else
            QueueLookup(before, row, now);
    }

    private static bool HasLostPin(TrackedPin? pin) => pin is { State: TrackedPinState.UnexpectedlyUnpinned }
        or { State: TrackedPinState.Remote or TrackedPinState.Retained, MayBeLost: true };

    private static bool MayHaveRecursivePin(TrackedPin? pin) => pin switch
    {
        { MaxDepth: 0 } => pin is { Spare: SpareKind.Narrowed } or { InPinset: true, Stage: SpareStage.Due },
        _ => pin is { State: TrackedPinState.Pinned } or { InPinset: false },
    };

    private static DateTimeOffset? Earlier(DateTimeOffset? a, DateTimeOffset? b) => a is null || b < a ? b ?? a : a;

    private static bool IsUnchanged(TrackedPin before, PinsetEntry wanted) =>
        before.State is TrackedPinState.Pinned or TrackedPinState.UnexpectedlyUnpinned or TrackedPinState.PinError &&
        before.MaxDepth == 0 == (wanted.MaxDepth == 0);

    private TrackedPin Row(PinsetEntry wanted, TrackedPin? before, TrackedPinState state, DateTimeOffset since) => WithCopy(new()
    {
        Cid = wanted.Cid,
        State = state,
        Since = since,
        Generation = Generation,
        Kind = wanted.Kind,
        MaxDepth = wanted.MaxDepth,
        PinUpdate = wanted.PinUpdate,
        NeededVersions = index.GetNeededVersions(before, wanted.PinUpdate),
        Created = wanted.Created,
        Details = wanted.Details,
    }, before);
}
