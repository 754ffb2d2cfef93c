using Cluster.Tracker.Deletion;
using Cluster.Tracker.Evidence;
using Ipld;

namespace Cluster.Tracker.Operations;

/// <summary>
/// Decides when each queued operation runs, and returns its request as a <see cref="TrackerCommand"/>. It writes no rows, and does no I/O.
/// Not thread-safe.
/// </summary>
public sealed partial class OperationScheduler(
    IPinIndex index, TrackerOptions settings, OperationResults results, DeletionChecks deletions, CopyChecks checks)
{
    // A connector or IPFS daemon that stops interrupts its requests; an error that repeats itself is one that the user must see.
    private const int MaxRequeues = 3;

    // More lookups than this need not wait in memory: their rows are due for retry anyway.
    private const int MaxLookups = 10_000;

    private readonly Dictionary<Cid, Operation> _byCid = [];
    private readonly Dictionary<Cid, Operation> _ending = [];
    private readonly Dictionary<ulong, Operation> _running = [];
    private readonly Queue<(DateTimeOffset At, Operation Operation)> _cancelled = new();
    private readonly OperationSlots[] _slots = [.. AllGroups.ToArray().Select(_ => new OperationSlots(settings))];
    private readonly List<TrackerCommand> _actions = [];
    private readonly ActiveOperations _active = new();
    private readonly BatchWindow _batchWindow = new();
    private ulong _lastId;
    private bool _connected;
    private DateTimeOffset _burstEnd;
    private DateTimeOffset _nextBurstStart;

    /// <summary>Whether nothing is deleted, because the index or the pinset may be as old as a backup.</summary>
    public bool UnpinsPaused { get; private set; }

    /// <summary>The number of unpins that have passed their checks and wait for their turn.</summary>
    public int PermittedUnpins => QueuedOf(SlotGroup.Unpins);

    /// <summary>Numbers of queued and active operations; cancelled requests that have not ended count as active.</summary>
    public QueueCounts Counts => new(
        CountQueuedPins(priority: true), CountQueuedPins(priority: false), (int)index.Count(TrackedPinState.UnpinQueued) - RunningRemovals,
        _running.Count - RunningOf(SlotGroup.Unpins) - RunningOf(SlotGroup.Lookups),
        RunningOf(SlotGroup.Unpins), RunningOf(SlotGroup.Lookups));

    /// <summary>The CIDs of active requests, without cancelled ones.</summary>
    public IEnumerable<Cid> RunningCids => _running.Values
        .Where(o => !o.Cancelled && o is { Kind: OperationType.Pin } or { Permit.Check.Kind: SpareKind.Removed }).Select(o => o.Cid);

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

    internal bool HasRoomForLookup => QueuedOf(SlotGroup.Lookups) < MaxLookups;

    private int RunningRemovals => _running.Values.Count(static o => o is { Cancelled: false, Permit.Check.Kind: SpareKind.Removed });

    /// <summary>Returns the pending actions in order; each is returned once.</summary>
    public IReadOnlyList<TrackerCommand> DequeueCommands()
    {
        if (_actions.Count == 0)
            return [];
        var taken = _actions.ToArray();
        _actions.Clear();
        return taken;
    }

    /// <summary>Starts no further checks and unpins, because changes that are still to come may cancel them.</summary>
    public void PauseUnpins() => UnpinsPaused = true;

    /// <summary>Ends <see cref="PauseUnpins"/>.</summary>
    public void ResumeUnpins(DateTimeOffset now)
    {
        UnpinsPaused = false;
        StartNext(now);
    }

    /// <summary>Returns whether an operation for a CID is queued or running.</summary>
    public bool IsBusy(Cid cid) => _byCid.ContainsKey(cid);

    /// <summary>Returns the status of one CID with its committed row. Thread-safe.</summary>
    public PinStatus ViewCommitted(Cid cid, TrackedPin? pin) => _active.Status(cid, pin);

    /// <summary>Call after the changes of the index have been committed.</summary>
    public void OnCommitted() => _active.OnCommitted();

    /// <summary>Handles a burst of changes of the pinset, which ends at the given time unless more follow.</summary>
    public void BurstUntil(DateTimeOffset end) => _burstEnd = end;

    /// <summary>Handles a new connection to the connector.</summary>
    public void Connected(DateTimeOffset now)
    {
        _connected = true;
        StartNext(now);
    }

    /// <summary>
    /// Handles the loss of the connection to the connector: active requests are queued again, at the front, without counting an attempt.
    /// </summary>
    public void Disconnected()
    {
        _connected = false;
        foreach (var operation in _running.Values.OrderByDescending(o => o.Id).ToArray())
        {
            Release(operation);
            if (!operation.Cancelled)
                Requeue(operation, isFirst: true);
        }
    }

    /// <summary>Returns the CID of a running operation.</summary>
    public Cid? FindRunning(ulong id) => _running.TryGetValue(id, out var operation) ? operation.Cid : null;

    /// <summary>A request succeeded. <paramref name="found"/> is the result of a <see cref="StartCheck"/> or of a refused unpin.</summary>
    public void Completed(ulong id, DateTimeOffset now, IpfsPinStatus found = IpfsPinStatus.Unpinned)
    {
        if (!_running.TryGetValue(id, out var operation))
            return;
        if (operation.HasBlocks)
            NoteArrival(operation, now);
        if (!IsPastFirstTry(operation))
            SlotsOf(operation.Group).NotePrompt(operation, _clock);
        Release(operation);
        if (!operation.Cancelled && !TryRestart(operation))
        {
            Forget(operation);
            results.Complete(operation, found, now);
        }

        StartNext(now);
    }

    /// <summary>A request failed.</summary>
    public void Failed(ulong id, string error, RequestFailureKind kind, DateTimeOffset now)
    {
        if (!_running.TryGetValue(id, out var operation))
            return;
        Release(operation);
        if (operation.IsBatchOnly)
            _batchWindow.Close(RunningOf(SlotGroup.Pins));
        if (kind == RequestFailureKind.DaemonAway && !IsDaemonAway)
            _pausedUntil = now + settings.ProbeInterval;
        if (operation.Cancelled)
        {
            // Its end was all that mattered.
        }
        else if (kind == RequestFailureKind.NotBatched && operation.IsBatchOnly)
        {
            Requeue(operation, isFirst: true);
        }
        else if (kind == RequestFailureKind.Returned && ++operation.Returned <= MaxRequeues)
        {
            Requeue(operation, isFirst: false);
        }
        else if (kind == RequestFailureKind.DaemonAway && !operation.StartedWhileAway && ++operation.Returned <= MaxRequeues)
        {
            Requeue(operation, isFirst: true);
        }
        else if (!TryRestart(operation))
        {
            Forget(operation);
            results.Fail(operation, error, kind, IsDaemonAway, now);
        }

        StartNext(now);
    }

    internal Operation? Find(Cid cid) => _byCid.GetValueOrDefault(cid);

    /// <summary>Returns whether a cancelled request for a CID is still running.</summary>
    internal bool IsEnding(Cid cid) => _ending.ContainsKey(cid);

    /// <summary>Stops waiting for overdue cancelled requests and stalled pins. Returns whether failed items may be retried now.</summary>
    internal bool Tick(DateTimeOffset now)
    {
        while (_cancelled.TryPeek(out var oldest) && oldest.At + settings.CancelGrace <= now)
        {
            _cancelled.Dequeue();
            if (_running.ContainsKey(oldest.Operation.Id))
                Release(oldest.Operation);
        }

        CheckStalls(now);
        return !IsDaemonAway && now >= _retriesFrom;
    }

    /// <summary>Handles a clock that was set back, after which each pause would last longer by that step.</summary>
    internal void EndPauses(DateTimeOffset now)
    {
        _burstEnd = _nextBurstStart = _retriesFrom = _fetchingUntil = now;
        _pausedUntil = _pausedUntil is null ? null : now;
        _nextStallCheck = _nextStallCheck is null ? null : now;
        Array.Fill(_nextProbe, now);
        for (var count = _cancelled.Count; count > 0; count--)
            _cancelled.Enqueue((now, _cancelled.Dequeue().Operation));
        foreach (var operation in _running.Values)
            operation.ProgressAt = now;
    }

    internal Operation Add(
        OperationType kind, Cid cid, DateTimeOffset since, int attempts = 0, bool priority = false, QueueFacts facts = default,
        bool isExpedited = false, bool isSearch = false)
    {
        var operation = new Operation(++_lastId, kind, cid)
        {
            Facts = facts,
            Stalled = isSearch,
            Attempts = attempts,
            Priority = priority,
            Since = since,
            IsExpedited = isExpedited,
        };
        _byCid[operation.Cid] = operation;
        operation.Waiting = operation.WasBlocked = _ending.ContainsKey(operation.Cid);
        if (!operation.Waiting)
            Enqueue(operation, isFirst: false);
        return operation;
    }

    /// <summary>Moves a queued pin to the slots of uploads, so that the upload that waits for it does not wait for long fetches.</summary>
    internal void Expedite(Cid cid, DateTimeOffset now)
    {
        if (Find(cid) is not { Kind: OperationType.Pin, Running: false, Waiting: false } queued || queued.Group == SlotGroup.Uploads)
            return;
        Replace(queued, queued.Facts, isExpedited: true, now);
        StartNext(now);
    }

    /// <summary>
    /// Handles a new write of the record of an unfinished pin. It goes to the queues of its new owners, and one that waits for a search
    /// gets another first try, because the writer may have made the content available. A running search begins again only for a further
    /// owner, whose pin would otherwise fail with a search that was about to end.
    /// </summary>
    internal void Renew(Operation operation, QueueFacts facts, DateTimeOffset now)
    {
        var earlier = operation.Facts;
        if (!operation.Running && !operation.Waiting)
        {
            if (operation.Stalled || earlier.Owner != facts.Owner || !earlier.OtherOwners.SequenceEqual(facts.OtherOwners))
                Replace(operation, facts with { SearchTime = earlier.SearchTime }, operation.IsExpedited, now);
            return;
        }

        operation.Facts = earlier with { Owner = facts.Owner, OtherOwners = facts.OtherOwners };
        var isSearching = operation is { Running: true, HasBlocks: false } && (operation.Stalled || IsPastFirstTry(operation));
        if (isSearching && facts.OtherOwners.Except(earlier.OtherOwners.Append(earlier.Owner)).Any())
            SendAgain(operation, now);
    }

    /// <summary>Moves a pin from the share of repairs to that of its owner. A running request is interrupted, and does not count.</summary>
    internal void EndRepair(Cid cid, DateTimeOffset now)
    {
        if (Find(cid) is not { Kind: OperationType.Pin, Facts.IsRepair: true } repair)
            return;
        Cancel(repair, now);
        var facts = repair.Facts with { IsRepair = false, SearchTime = GetSearchTime(repair) };
        var attempts = repair.Attempts - (repair.Running ? 1 : 0);
        Add(repair.Kind, cid, repair.Since, attempts, repair.Priority, facts, repair.IsExpedited, repair.Stalled);
    }

    /// <summary>
    /// Cancels the operation of a CID; the next one waits for its end. A running unpin is not interrupted: the IPFS daemon might still
    /// execute it, after the pin that replaces it.
    /// </summary>
    internal void Cancel(Operation? operation, DateTimeOffset now)
    {
        if (operation is null)
            return;
        _byCid.Remove(operation.Cid);
        operation.Cancelled = true;
        if (operation.Running)
        {
            _active.Remove(operation);
            _ending[operation.Cid] = operation;
            if (operation.Kind == OperationType.Pin)
                Interrupt(operation, now);
        }
        else if (!operation.Waiting)
        {
            SlotsOf(operation.Group).OnCancelled(operation, _clock);
        }
    }

    internal void StartNext(DateTimeOffset now)
    {
        if (!_connected || _collectingGarbage || now < _pausedUntil)
            return;
        _pausedUntil = null;
        if (IsDaemonAway)
        {
            StartProbes(now);
            return;
        }

        foreach (var group in AllGroups)
        {
            if (IsHeld(group) || FindTurn(group, now) is null || !MayStart(group, now))
                continue;
            while (FindTurn(group, now) is var (owner, isBatchOnly))
                Start(SlotsOf(group).Dequeue(owner, _clock), now, isBatchOnly);
        }

        ScheduleStallCheck(now);
    }

    private static DateTimeOffset? Earlier(DateTimeOffset? a, DateTimeOffset? b) => a is null || b < a ? b ?? a : a;

    private void Interrupt(Operation operation, DateTimeOffset now)
    {
        _cancelled.Enqueue((now, operation));
        _actions.Add(new CancelOperation(operation.Id));
    }

    /// <summary>Moves a queued pin to another queue. A queue drops only cancelled operations, so a new one takes over.</summary>
    private void Replace(Operation queued, QueueFacts facts, bool isExpedited, DateTimeOffset now)
    {
        Cancel(queued, now);
        var moved = Add(queued.Kind, queued.Cid, queued.Since, queued.Attempts, queued.Priority, facts, isExpedited);
        moved.WasBlocked = queued.WasBlocked;
        moved.Returned = queued.Returned;
        moved.Route = queued.Route;
    }

    /// <summary>Queues a pin again if its depth has changed while its request ran.</summary>
    private bool TryRestart(Operation operation)
    {
        if (!operation.RestartRequired)
            return false;
        operation.RestartRequired = operation.Running = false;
        Enqueue(operation, isFirst: false);
        return true;
    }

    private void Forget(Operation operation)
    {
        _byCid.Remove(operation.Cid);
        // After a burst: the room for a million operations is not needed for none.
        if (_byCid.Count == 0 && _byCid.Capacity > 8192)
            _byCid.TrimExcess();
    }

    /// <summary>Makes a running operation one that waits; the try does not count.</summary>
    private void Requeue(Operation operation, bool isFirst)
    {
        operation.Running = false;
        operation.RestartRequired = false;
        operation.Attempts--;
        Enqueue(operation, isFirst);
    }

    /// <summary>A request has ended, one way or another: its place is free, and so is its CID.</summary>
    private void Release(Operation operation)
    {
        _running.Remove(operation.Id);
        _active.Remove(operation);
        if (operation.Cancelled && _ending.Remove(operation.Cid) && Find(operation.Cid) is { Waiting: true } next)
        {
            next.Waiting = false;
            Enqueue(next, isFirst: !next.Stalled);
        }

        // This comes last, because an owner that neither holds nor waits is forgotten, and would return as a newcomer.
        ReleaseSlot(operation);
        operation.Stalled = operation.HasBlocks = operation.HasResumed = false;
    }

    /// <summary>During a burst the free places are filled at intervals, so that their pins share messages and requests.</summary>
    private bool MayStart(SlotGroup group, DateTimeOffset now)
    {
        if (group != SlotGroup.Pins || now >= _burstEnd || QueuedOf(group) == 0)
            return true;
        if (now < _nextBurstStart)
            return false;
        _nextBurstStart = now + settings.BurstStartInterval;
        return true;
    }

    private void Start(Operation operation, DateTimeOffset now, bool isBatchOnly = false)
    {
        if (!index.TryGet(operation.Cid, out var pin)
            || (operation.Kind == OperationType.Unpin && !deletions.IsValid(operation.Permit, pin, now)))
        {
            SlotsOf(operation.Group).Skip(operation);
            _byCid.Remove(operation.Cid);
            deletions.Enqueue(operation.Cid);
            return;
        }

        operation.Running = true;
        operation.Attempts++;
        operation.Since = operation.ProgressAt = now;
        operation.StartedWhileAway = IsDaemonAway;
        operation.StartedDepth = pin.MaxDepth;
        operation.IsBatchOnly = isBatchOnly;
        _running.Add(operation.Id, operation);
        _active.Add(operation);
        SlotsOf(operation.Group).Take(operation, _clock);
        _actions.Add(operation.Kind switch
        {
            OperationType.Pin => new StartPin(operation.Id, pin, operation.IsBatchOnly),
            OperationType.Unpin => new StartUnpin(operation.Id, pin.Cid, pin is { InPinset: true, MaxDepth: 0 }, operation.Permit!),
            _ => new StartCheck(operation.Id, pin.Cid),
        });
    }
}
