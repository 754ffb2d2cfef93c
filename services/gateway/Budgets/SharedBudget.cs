using Cluster.Gateway.Http;

namespace Cluster.Gateway.Budgets;

/// <summary>
/// An amount that concurrent requests share. When it runs out, stalled clients lose their part. A user with the role <c>pin</c> gets a
/// quarter of it and of its queue at most. Thread-safe.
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

    private readonly Dictionary<BudgetLease, long> _held = [];
    private readonly Dictionary<string, long> _owned = [];
    private readonly LinkedList<(BudgetLease Lease, long Amount, TaskCompletionSource Admitted)> _queue = [];
    private readonly Lock _lock = new();
    private long _used;

    public long Capacity => capacity;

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

    /// <summary>Takes an amount in the order of arrival. One free unit suffices, so that small requests cannot starve large ones.</summary>
    /// <exception cref="LimitException">The queue is full, or no unit became free in time.</exception>
    public async ValueTask EnterAsync(BudgetLease lease, long amount, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        LinkedListNode<(BudgetLease Lease, long Amount, TaskCompletionSource Admitted)> entry;
        lock (_lock)
        {
            if (_held.ContainsKey(lease) || TryAdd(lease, amount, needed: 1))
                return;
            int ofOwner = lease.Owner is null ? 0 : _queue.Count(queued => queued.Lease.Owner == lease.Owner);
            if (_queue.Count == MaxQueued || ofOwner == MaxQueued / Shares)
                throw CreateError(lease, 1);
            entry = _queue.AddLast((lease, amount, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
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
                entry.List?.Remove(entry);
        }
    }

    /// <summary>Returns all that a request holds.</summary>
    public void Release(BudgetLease lease)
    {
        lock (_lock)
        {
            if (_held.Remove(lease, out long amount))
                Count(lease, -amount);
            for (var next = _queue.First; next is { } entry && _used < capacity;)
            {
                next = entry.Next;
                if (!TryAdd(entry.Value.Lease, entry.Value.Amount, needed: 1))
                    continue;
                _queue.Remove(entry);
                entry.Value.Admitted.SetResult();
            }
        }
    }

    private bool TryAdd(BudgetLease lease, long amount, long needed)
    {
        if (_used + needed > capacity || PassesShare(lease, needed))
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
        Count(lease, amount);
        _held[lease] = _held.GetValueOrDefault(lease) + amount;
    }

    private void Count(BudgetLease lease, long amount)
    {
        _used += amount;
        if (lease.Owner is { } owner && (_owned[owner] = _owned.GetValueOrDefault(owner) + amount) == 0)
            _owned.Remove(owner);
    }

    private bool PassesShare(BudgetLease lease, long amount) =>
        lease.Owner is { } owner && _owned.GetValueOrDefault(owner) + amount > GetLimit(lease);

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
}
