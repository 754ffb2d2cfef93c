using Cluster.Hosting.Sharing;

namespace Cluster.Tracker.Operations;

/// <summary>
/// The slots of one <see cref="SlotGroup"/> and the operations that wait for them, shared among their owners. A single owner gets exactly
/// the capacity. Among several, one that has less than its share may go beyond it, because a slot can be taken for a day and interrupting
/// a fetch wastes work. Not thread-safe.
/// </summary>
/// <remarks>
/// An owner is <em>slow</em> from the time when one of its pins has outlasted the first try until another ends within it. Slow owners do
/// not lessen the share of the prompt ones, so it makes no difference to those whether one slow owner is there or a hundred.
/// </remarks>
internal sealed class OperationSlots(TrackerOptions settings)
{
    private readonly Dictionary<ulong, Backlog> _owners = [];
    private readonly FairShare<ulong> _all = new();
    private readonly FairShare<ulong> _prompt = new();
    private int _priorityQueued;
    private int _long;

    /// <summary>The number of slots that are taken.</summary>
    public int Taken => (int)_all.Total;

    public int Queued { get; private set; }

    /// <summary>The number of owners that hold a slot or wait for one.</summary>
    public int Owners => _owners.Count;

    /// <summary>The number of pins beyond their first try that may run, however many owners there are.</summary>
    public int MaxLong => (int)Math.Min(2L * settings.ConcurrentPins, int.MaxValue);

    public int CountQueued(bool priority) => priority ? _priorityQueued : Queued - _priorityQueued;

    public int CountQueuedOf(ulong owner) => _owners.GetValueOrDefault(owner)?.Count ?? 0;

    /// <summary>Returns the number of owners beside one.</summary>
    public int CountOthers(ulong owner) => _owners.Count - (_owners.ContainsKey(owner) ? 1 : 0);

    /// <summary>Returns the number of waiting owners that hold no slot, up to a limit.</summary>
    public int CountUnserved(int limit) => _all.Waiting.Take(limit).Count(owner => _all.HeldBy(owner) == 0);

    /// <param name="operation">The operation.</param>
    /// <param name="isFirst">Whether it has had its turn already, and goes before the others of its owner.</param>
    /// <param name="now">The scheduler's clock.</param>
    public void Enqueue(Operation operation, bool isFirst, TimeSpan now)
    {
        var backlog = Open(operation.Facts.Owner);
        if (isFirst)
            backlog.QueueOf(operation).EnqueueFirst(operation);
        else
            backlog.QueueOf(operation).Enqueue(operation);
        CountChange(backlog, operation, 1, now);
    }

    /// <summary>Call after an operation that waits here has been cancelled.</summary>
    public void OnCancelled(Operation operation, TimeSpan now)
    {
        var backlog = _owners[operation.Facts.Owner];
        backlog.QueueOf(operation).OnCancelled();
        CountChange(backlog, operation, -1, now);
        CloseIfIdle(backlog);
    }

    /// <summary>Returns the waiting owner whose turn it is; null if none waits.</summary>
    public ulong? FindNext() => _all.TryPeek(out var owner) ? owner : null;

    /// <summary>Returns the first waiting owner that <see cref="IsBelowShare"/>; null if there is none.</summary>
    public ulong? FindNextBelowShare() =>
        (_all.TryPeek(out var owner) && IsBelowShare(owner)) || (_prompt.TryPeek(out owner) && IsBelowShare(owner)) ? owner : null;

    /// <summary>Returns whether an owner may have another slot although all are taken.</summary>
    public bool IsBelowShare(ulong owner) => _owners.GetValueOrDefault(owner) is { IsSlow: true }
        ? _all.HeldBy(owner) < GetShare(_all.Parties) && _long < MaxLong
        : _all.HeldBy(owner) < GetShare(_prompt.Parties);

    /// <summary>Removes the next operation of a waiting owner. Call <see cref="Take"/> or <see cref="Skip"/> with it.</summary>
    public Operation Dequeue(ulong owner, TimeSpan now)
    {
        var backlog = _owners[owner];
        var operation = backlog.Dequeue(settings.PriorityShare);
        CountChange(backlog, operation, -1, now);
        return operation;
    }

    /// <summary>Handles a dequeued operation that does not start.</summary>
    public void Skip(Operation operation) => CloseIfIdle(_owners[operation.Facts.Owner]);

    public void Take(Operation operation, TimeSpan now)
    {
        var backlog = Open(operation.Facts.Owner);
        (operation.HeldSince, operation.IsLong) = (now, backlog.IsSlow);
        _all.Take(backlog.Owner, 1, now);
        if (backlog.IsSlow)
            _long++;
        else
            _prompt.Take(backlog.Owner, 1, now);
    }

    public void Release(Operation operation, TimeSpan now)
    {
        var backlog = _owners[operation.Facts.Owner];
        _long -= operation.IsLong ? 1 : 0;
        _all.Release(backlog.Owner, 1, now);
        if (!backlog.IsSlow)
            _prompt.Release(backlog.Owner, 1, now);
        CloseIfIdle(backlog);
    }

    /// <summary>Handles a running pin that has outlasted its first try.</summary>
    public void NoteLong(Operation operation, TimeSpan now)
    {
        if (operation.IsLong)
            return;
        operation.IsLong = true;
        _long++;
        var backlog = _owners[operation.Facts.Owner];
        backlog.IsSlow = true;
        _prompt.SetWaiting(backlog.Owner, false, now);
        _prompt.Release(backlog.Owner, _prompt.HeldBy(backlog.Owner), now);
    }

    /// <summary>Handles a pin that has succeeded within its first try, before its slot is released.</summary>
    public void NotePrompt(Operation operation, TimeSpan now)
    {
        if (_owners[operation.Facts.Owner] is not { IsSlow: true } backlog)
            return;
        backlog.IsSlow = false;
        _prompt.Take(backlog.Owner, _all.HeldBy(backlog.Owner), now);
        _prompt.SetWaiting(backlog.Owner, backlog.Count > 0, now);
    }

    private int GetShare(int owners) => Math.Max(1, settings.ConcurrentPins / Math.Max(1, owners));

    private Backlog Open(ulong owner)
    {
        if (!_owners.TryGetValue(owner, out var backlog))
            _owners[owner] = backlog = new Backlog(owner);
        return backlog;
    }

    private void CloseIfIdle(Backlog backlog)
    {
        if (backlog.Count == 0 && _all.HeldBy(backlog.Owner) == 0)
            _owners.Remove(backlog.Owner);
    }

    private void CountChange(Backlog backlog, Operation operation, int change, TimeSpan now)
    {
        Queued += change;
        _priorityQueued += operation.IsInPriorityQueue ? change : 0;
        _all.SetWaiting(backlog.Owner, backlog.Count > 0, now);
        _prompt.SetWaiting(backlog.Owner, backlog is { Count: > 0, IsSlow: false }, now);
    }

    /// <summary>The waiting operations of one owner.</summary>
    private sealed class Backlog(ulong owner)
    {
        private OperationQueue? _priority;
        private OperationQueue? _normal;
        private int _priorityStartsSinceNormal;

        public ulong Owner => owner;

        public bool IsSlow { get; set; }

        public int Count => (_priority?.Count ?? 0) + (_normal?.Count ?? 0);

        public OperationQueue QueueOf(Operation operation) => operation.IsInPriorityQueue ? _priority ??= new() : _normal ??= new();

        /// <summary>Priority pins first, but every so often the normal queue has its turn: v1.1.6 lets it starve.</summary>
        public Operation Dequeue(int priorityShare)
        {
            var isNormal = _normal?.Count > 0 && (_priority is not { Count: > 0 } || _priorityStartsSinceNormal >= priorityShare - 1);
            _priorityStartsSinceNormal = isNormal ? 0 : Math.Min(_priorityStartsSinceNormal + 1, priorityShare);
            return (isNormal ? _normal : _priority)!.TryDequeue(out var operation)
                ? operation
                : throw new InvalidOperationException("an owner without operations was waiting for a slot");
        }
    }
}
