using Cluster.Gateway.Http;
using Cluster.Hosting.Sharing;

namespace Cluster.Gateway.Budgets;

/// <summary>
/// An amount that concurrent requests share. When it runs out, stalled clients lose their part, and what becomes free goes to the user who
/// holds the least. A user with the role <c>pin</c> gets a quarter of it and of its queue at most. Thread-safe.
/// </summary>
/// <param name="capacity">The whole amount.</param>
/// <param name="unit">The plural of the counted thing, for errors.</param>
internal sealed class SharedBudget(long capacity, string unit)
{
    /// <summary>Maximum time for which a request is queued.</summary>
    public static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(30);

    private const int MaxQueued = 512;
    private const int Shares = 4;

    private static readonly TimeSpan EvictionInterval = TimeSpan.FromSeconds(1);

    /// <summary>Each of these lengths that a request stays within opens an equal part of the second reserve to it.</summary>
    private static readonly long[] ShortLengths = [1 << 20, 8 << 20, 64 << 20];

    private readonly Dictionary<BudgetLease, long> _held = [];
    private readonly FairShare<string> _share = new();
    private readonly Dictionary<string, LinkedList<Waiter>> _queues = [];
    private readonly Lock _lock = new();
    private int _queued;

    public long Capacity => capacity;

    /// <summary>
    /// The amount beyond the capacity for users who hold nothing. A crowd of such users can fill that too, so there is as much again for
    /// their short requests. The shorter a request is, the more of that it may use, so that longer ones cannot keep it out.
    /// </summary>
    public long Reserve { get; init; }

    /// <summary>
    /// The part of the capacity that a user with the role <c>pin</c> may enter only with its first request. A running transfer is never
    /// interrupted, so the room for users who come later must stay free in advance.
    /// </summary>
    public long KeptForFirstRequests { get; init; }

    /// <summary>Returns the amount that all requests of a lease's user may hold.</summary>
    public long GetLimit(BudgetLease lease) => lease.Owner is null ? capacity : Math.Max(1, capacity / Shares);

    /// <summary>Takes an amount without waiting.</summary>
    /// <exception cref="LimitException">Other requests hold too much.</exception>
    public void Take(BudgetLease lease, long amount)
    {
        do
        {
            lock (_lock)
            {
                if (TryAdd(lease, amount, needed: amount))
                    return;
            }
        }
        while (TryEvict(lease, amount));
        throw CreateError(lease, amount);
    }

    /// <summary>
    /// Adds to the amount that a request holds, and waits while there is no room. The request that holds the most never waits, because
    /// all others may be waiting for its part. The budget can therefore be exceeded by one request, which the caller must limit.
    /// </summary>
    /// <exception cref="LimitException">There was no room within the timeout.</exception>
    public async ValueTask GrowAsync(
        BudgetLease lease, long amount, TimeSpan timeout, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        long started = timeProvider.GetTimestamp();
        while (!TryGrow(lease, amount))
        {
            if (TryEvict(lease, amount))
                continue;
            if (timeProvider.GetElapsedTime(started) >= timeout)
                throw CreateError(lease, amount);
            await Task.Delay(EvictionInterval, timeProvider, cancellationToken);
        }
    }

    /// <summary>Takes an amount in the user's turn. One free unit suffices, so that small requests cannot starve large ones.</summary>
    /// <exception cref="LimitException">The queue is full, or no unit became free in time.</exception>
    public async ValueTask EnterAsync(BudgetLease lease, long amount, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> entry;
        lock (_lock)
        {
            if (_held.ContainsKey(lease) || TryAdd(lease, amount, needed: 1))
                return;
            entry = Enqueue(lease, amount);
        }

        try
        {
            Task admitted = entry.Value.Admitted.Task;
            long started = timeProvider.GetTimestamp();
            while (!admitted.IsCompleted)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (TryEvict(lease, 1))
                    continue;
                if (timeProvider.GetElapsedTime(started) >= QueueTimeout)
                    throw CreateError(lease, 1);
                await Task.WhenAny(admitted, Task.Delay(EvictionInterval, timeProvider, cancellationToken));
            }
        }
        finally
        {
            lock (_lock)
                Dequeue(entry);
        }
    }

    /// <summary>Returns all that a request holds.</summary>
    public void Release(BudgetLease lease)
    {
        lock (_lock)
        {
            if (!_held.Remove(lease, out long amount))
                return;
            _share.Release(lease.Party, amount, lease.Now);
            while (_share.Waiting.Select(party => _queues[party].First!).FirstOrDefault(first => Fits(first.Value.Lease, 1)) is { } next)
            {
                Add(next.Value.Lease, next.Value.Amount);
                Dequeue(next);
                next.Value.Admitted.SetResult();
            }
        }
    }

    private LinkedListNode<Waiter> Enqueue(BudgetLease lease, long amount)
    {
        // A few users can fill the queue, so there is as much room again for those who have no request in it.
        var queue = _queues.GetValueOrDefault(lease.Party) ?? [];
        if (_queued >= (queue.Count == 0 ? 2 * MaxQueued : MaxQueued) || (lease.Owner is not null && queue.Count == MaxQueued / Shares))
            throw CreateError(lease, 1);
        _queues[lease.Party] = queue;
        _queued++;
        _share.SetWaiting(lease.Party, true, lease.Now);
        return queue.AddLast(new Waiter(lease, amount, new(TaskCreationOptions.RunContinuationsAsynchronously)));
    }

    private void Dequeue(LinkedListNode<Waiter> entry)
    {
        if (entry is not { List: { } queue, Value.Lease: var lease })
            return;
        queue.Remove(entry);
        _queued--;
        if (queue.Count > 0)
            return;
        _queues.Remove(lease.Party);
        _share.SetWaiting(lease.Party, false, lease.Now);
    }

    private bool Fits(BudgetLease lease, long needed)
    {
        var kept = lease.Owner is null ? 0 : KeptForFirstRequests;
        var second = Reserve * ShortLengths.Count(length => lease.Length <= length) / ShortLengths.Length;
        return _share.Fits(lease.Party, needed, capacity - kept, kept + Reserve + second) && !PassesShare(lease, needed);
    }

    private bool TryAdd(BudgetLease lease, long amount, long needed)
    {
        if (!Fits(lease, needed))
            return false;
        Add(lease, amount);
        return true;
    }

    private bool TryGrow(BudgetLease lease, long amount)
    {
        lock (_lock)
        {
            if (TryAdd(lease, amount, needed: amount))
                return true;
            if (_held.Values.DefaultIfEmpty().Max() > _held.GetValueOrDefault(lease))
                return false;
            Add(lease, amount);
            return true;
        }
    }

    private void Add(BudgetLease lease, long amount)
    {
        _share.Take(lease.Party, amount, lease.Now);
        _held[lease] = _held.GetValueOrDefault(lease) + amount;
    }

    private bool PassesShare(BudgetLease lease, long amount) =>
        lease.Owner is not null && _share.HeldBy(lease.Party) + amount > GetLimit(lease);

    private bool TryEvict(BudgetLease wanting, long amount)
    {
        BudgetLease? stalled;
        lock (_lock)
        {
            bool onlyOwn = PassesShare(wanting, amount);
            stalled = _held.Keys.FirstOrDefault(lease => lease.IsStalled && (!onlyOwn || lease.Owner == wanting.Owner));
            if (stalled is null)
                return false;
            Release(stalled);
        }

        stalled.Evict();
        return true;
    }

    private LimitException CreateError(BudgetLease lease, long amount)
    {
        lock (_lock)
        {
            return PassesShare(lease, amount)
                ? new(503, $"{lease.Owner} is at a user's limit of {GetLimit(lease)} {unit}: try again later")
                : new(503, $"this peer is busy with its limit of {capacity} {unit}: try again later");
        }
    }

    private sealed record Waiter(BudgetLease Lease, long Amount, TaskCompletionSource Admitted);
}
