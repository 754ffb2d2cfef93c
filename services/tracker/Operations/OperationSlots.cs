using Cluster.Hosting.Sharing;

namespace Cluster.Tracker.Operations;

/// <summary>
/// The slots of one <see cref="SlotGroup"/> and the operations that wait for them, shared among their owners. A single owner gets exactly
/// the capacity. Among several, one that has less than its share may go beyond it, because a slot can be taken for a day and interrupting
/// a fetch wastes work. Not thread-safe.
/// </summary>
/// <remarks>
/// An owner is <em>slow</em> from the time when one of its pins has outlasted the first try until another ends within it. Slow owners do
/// not lessen the share of the prompt ones, so it makes no difference to those whether one slow owner is there or a hundred. An owner
/// counts as prompt before its first pin has ended, and is <em>proven</em> once one has succeeded in time. That is remembered while the
/// owner is idle, so a thousand owners who arrive together do not lessen the share of a proven one either.
/// </remarks>
internal sealed class OperationSlots(TrackerOptions settings)
{
    /// <summary>This is more than a cluster can have users, so only the names of removed ones can fill the set.</summary>
    private const int MaxProvenOwners = 20_000;

    private readonly Dictionary<ulong, Backlog> _owners = [];
    private readonly FairShare<ulong> _all = new();
    private readonly FairShare<ulong> _prompt = new();
    private readonly FairShare<ulong> _proven = new();
    private readonly HashSet<ulong> _provenOwners = [];

    /// <summary>The waiting owners that have not had a slot yet, in the order of their arrival.</summary>
    private readonly LinkedList<ulong> _newcomers = [];

    /// <summary>The waiting operations of several owners, by ID. Each has a placeholder with that ID in every owner's queue.</summary>
    private readonly Dictionary<ulong, (Operation Operation, Operation[] Placeholders)> _shared = [];

    private bool _isTurnOfNewest;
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
        CountChange(operation, 1);
        if (operation.Facts.OtherOwners.Count == 0)
        {
            Insert(operation, isFirst, now);
            return;
        }

        Operation[] placeholders = [.. operation.Facts.OtherOwners.Prepend(operation.Facts.Owner).Select(CreatePlaceholder)];
        _shared.Add(operation.Id, (operation, placeholders));
        foreach (var placeholder in placeholders)
            Insert(placeholder, isFirst, now);

        Operation CreatePlaceholder(ulong owner) => new(operation.Id, operation.Kind, operation.Cid)
        {
            Facts = operation.Facts with { Owner = owner },
            Priority = operation.Priority,
            Attempts = operation.Attempts,
            IsExpedited = operation.IsExpedited,
        };
    }

    /// <summary>Call after an operation that waits here has been cancelled.</summary>
    public void OnCancelled(Operation operation, TimeSpan now)
    {
        CountChange(operation, -1);
        foreach (var entry in _shared.Remove(operation.Id, out var shared) ? shared.Placeholders : [operation])
            Withdraw(entry, now);
    }

    /// <summary>Returns the waiting owner whose turn it is; null if none waits.</summary>
    public ulong? FindNext() => _all.TryPeek(out var owner) ? owner : null;

    /// <summary>Returns the first waiting owner that is proven and has less than its share; null if there is none.</summary>
    public ulong? FindNextProven() => _proven.TryPeek(out var owner) && _proven.HeldBy(owner) < GetShare(_proven.Parties) ? owner : null;

    /// <summary>
    /// Returns a waiting owner that <see cref="IsBelowShare"/>; null if there is none. Every other turn goes to the latest newcomer, who
    /// would otherwise wait for the first tries of all that have arrived before.
    /// </summary>
    public ulong? FindNextBelowShare() => _isTurnOfNewest && _newcomers.Last is { } newest ? newest.Value
        : (_all.TryPeek(out var owner) && IsBelowShare(owner)) || (_prompt.TryPeek(out owner) && IsBelowShare(owner)) ? owner
        : null;

    /// <summary>Returns whether an owner may have another slot although all are taken.</summary>
    public bool IsBelowShare(ulong owner) => _owners.GetValueOrDefault(owner) is { IsSlow: true }
        ? _all.HeldBy(owner) < GetShare(_all.Parties) && _long < MaxLong
        : _all.HeldBy(owner) < GetShare(_prompt.Parties);

    /// <summary>Removes the next operation of a waiting owner. Call <see cref="Take"/> or <see cref="Skip"/> with it.</summary>
    public Operation Dequeue(ulong owner, TimeSpan now)
    {
        var backlog = _owners[owner];
        var operation = backlog.Dequeue(settings.PriorityShare);
        _isTurnOfNewest = !_isTurnOfNewest;
        EndArrival(backlog);
        UpdateWaiting(backlog, now);
        if (_shared.Remove(operation.Id, out var shared))
        {
            foreach (var other in shared.Placeholders.Except([operation]))
                Withdraw(other, now);
            operation = shared.Operation;
        }

        CountChange(operation, -1);
        operation.Owner = owner;
        return operation;
    }

    /// <summary>Handles a dequeued operation that does not start.</summary>
    public void Skip(Operation operation) => CloseIfIdle(_owners[operation.Owner]);

    public void Take(Operation operation, TimeSpan now)
    {
        var backlog = Open(operation.Owner);
        EndArrival(backlog);
        (operation.HeldSince, operation.IsLong) = (now, backlog.IsSlow);
        _all.Take(backlog.Owner, 1, now);
        if (backlog.IsSlow)
            _long++;
        else
            _prompt.Take(backlog.Owner, 1, now);
        if (backlog.IsProven)
            _proven.Take(backlog.Owner, 1, now);
    }

    public void Release(Operation operation, TimeSpan now)
    {
        var backlog = _owners[operation.Owner];
        _long -= operation.IsLong ? 1 : 0;
        _all.Release(backlog.Owner, 1, now);
        if (!backlog.IsSlow)
            _prompt.Release(backlog.Owner, 1, now);
        if (backlog.IsProven)
            _proven.Release(backlog.Owner, 1, now);
        CloseIfIdle(backlog);
    }

    /// <summary>Handles a running pin that has outlasted its first try.</summary>
    public void NoteLong(Operation operation, TimeSpan now)
    {
        if (operation.IsLong)
            return;
        operation.IsLong = true;
        _long++;
        var backlog = _owners[operation.Owner];
        (backlog.IsSlow, backlog.IsProven) = (true, false);
        _provenOwners.Remove(backlog.Owner);
        UpdateWaiting(backlog, now);
        _prompt.Release(backlog.Owner, _prompt.HeldBy(backlog.Owner), now);
        _proven.Release(backlog.Owner, _proven.HeldBy(backlog.Owner), now);
    }

    /// <summary>Handles a pin that has succeeded within its first try, before its slot is released.</summary>
    public void NotePrompt(Operation operation, TimeSpan now)
    {
        if (_owners[operation.Owner] is not { IsProven: false } backlog)
            return;
        if (backlog.IsSlow)
            _prompt.Take(backlog.Owner, _all.HeldBy(backlog.Owner), now);
        _proven.Take(backlog.Owner, _all.HeldBy(backlog.Owner), now);
        (backlog.IsSlow, backlog.IsProven) = (false, true);
        if (_provenOwners.Count == MaxProvenOwners)
            _provenOwners.Clear();
        _provenOwners.Add(backlog.Owner);
        UpdateWaiting(backlog, now);
    }

    private int GetShare(int owners) => Math.Max(1, settings.ConcurrentPins / Math.Max(1, owners));

    private Backlog Open(ulong owner)
    {
        if (!_owners.TryGetValue(owner, out var backlog))
            _owners[owner] = backlog = new Backlog(owner) { IsProven = _provenOwners.Contains(owner), Arrival = _newcomers.AddLast(owner) };
        return backlog;
    }

    private void CloseIfIdle(Backlog backlog)
    {
        if (backlog.Count > 0 || _all.HeldBy(backlog.Owner) > 0)
            return;
        EndArrival(backlog);
        _owners.Remove(backlog.Owner);
    }

    private void EndArrival(Backlog backlog)
    {
        if (backlog.Arrival.List is not null)
            _newcomers.Remove(backlog.Arrival);
    }

    private void Insert(Operation entry, bool isFirst, TimeSpan now)
    {
        var backlog = Open(entry.Facts.Owner);
        if (isFirst)
            backlog.QueueOf(entry).EnqueueFirst(entry);
        else
            backlog.QueueOf(entry).Enqueue(entry);
        UpdateWaiting(backlog, now);
    }

    private void Withdraw(Operation entry, TimeSpan now)
    {
        var backlog = _owners[entry.Facts.Owner];
        entry.Cancelled = true;
        backlog.QueueOf(entry).OnCancelled();
        UpdateWaiting(backlog, now);
        CloseIfIdle(backlog);
    }

    private void CountChange(Operation operation, int change)
    {
        Queued += change;
        _priorityQueued += operation.IsInPriorityQueue ? change : 0;
    }

    private void UpdateWaiting(Backlog backlog, TimeSpan now)
    {
        _all.SetWaiting(backlog.Owner, backlog.Count > 0, now);
        _prompt.SetWaiting(backlog.Owner, backlog is { Count: > 0, IsSlow: false }, now);
        _proven.SetWaiting(backlog.Owner, backlog is { Count: > 0, IsProven: true }, now);
    }

    /// <summary>The waiting operations of one owner.</summary>
    private sealed class Backlog(ulong owner)
    {
        private OperationQueue? _priority;
        private OperationQueue? _normal;
        private int _priorityStartsSinceNormal;

        public ulong Owner => owner;

        public bool IsSlow { get; set; }

        public bool IsProven { get; set; }

        /// <summary>Its place among the newcomers, which it leaves with its first slot.</summary>
        public required LinkedListNode<ulong> Arrival { get; init; }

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
