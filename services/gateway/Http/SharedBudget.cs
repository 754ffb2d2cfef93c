namespace Cluster.Gateway.Http;

/// <summary>An amount that concurrent requests share. When it runs out, stalled clients lose their part. Thread-safe.</summary>
/// <param name="capacity">The whole amount.</param>
/// <param name="unit">The plural of the counted thing, for errors.</param>
internal sealed class SharedBudget(long capacity, string unit)
{
    /// <summary>Maximum time for which a request is queued.</summary>
    public static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(30);

    private const int MaxQueued = 512;

    private static readonly TimeSpan EvictionInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<BudgetLease, long> _held = [];
    private readonly LinkedList<(BudgetLease Lease, TaskCompletionSource Admitted)> _queue = [];
    private readonly Lock _lock = new();
    private long _used;

    public long Capacity => capacity;

    /// <summary>Takes an amount without waiting.</summary>
    /// <exception cref="LimitException">Other requests hold too much.</exception>
    public void Take(BudgetLease lease, long amount)
    {
        do
        {
            lock (_lock)
            {
                if (TryAdd(lease, amount))
                    return;
            }
        }
        while (TryEvict());
        throw CreateError();
    }

    /// <summary>Takes one unit, in the order of arrival.</summary>
    /// <exception cref="LimitException">The queue is full, or no unit became free in time.</exception>
    public async ValueTask EnterAsync(BudgetLease lease, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        LinkedListNode<(BudgetLease Lease, TaskCompletionSource Admitted)> entry;
        lock (_lock)
        {
            if (_held.ContainsKey(lease) || TryAdd(lease, 1))
                return;
            if (_queue.Count == MaxQueued)
                throw CreateError();
            entry = _queue.AddLast((lease, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
        }

        try
        {
            Task admitted = entry.Value.Admitted.Task;
            long started = timeProvider.GetTimestamp();
            while (!admitted.IsCompleted)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (TryEvict())
                    continue;
                if (timeProvider.GetElapsedTime(started) >= QueueTimeout)
                    throw CreateError();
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
                _used -= amount;
            while (_queue.First is { Value: var next } && TryAdd(next.Lease, 1))
            {
                _queue.RemoveFirst();
                next.Admitted.SetResult();
            }
        }
    }

    private bool TryAdd(BudgetLease lease, long amount)
    {
        if (_used + amount > capacity)
            return false;
        _used += amount;
        _held[lease] = _held.GetValueOrDefault(lease) + amount;
        return true;
    }

    private bool TryEvict()
    {
        BudgetLease? stalled;
        lock (_lock)
        {
            stalled = _held.Keys.FirstOrDefault(static lease => lease.IsStalled);
            if (stalled is null)
                return false;
            Release(stalled);
        }

        stalled.Evict();
        return true;
    }

    private LimitException CreateError() => new(503, $"this peer is busy with its limit of {capacity} {unit}: try again later");
}
