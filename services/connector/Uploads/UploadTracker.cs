using Cluster.Hosting.Workers;

namespace Cluster.Connector.Uploads;

/// <summary>
/// Keeps the garbage collection of this peer away from blocks that are not pinned yet: it waits until no upload is open. Uploads in turn
/// wait while garbage is collected. Thread-safe.
/// </summary>
public sealed class UploadTracker(TimeProvider time)
{
    /// <summary>
    /// Time for which a collection waits for a moment without uploads. On a busy peer they overlap without end, so it then holds
    /// new ones back for <see cref="DrainTimeout"/>. If a long upload outlasts that, they go on until the next attempt.
    /// </summary>
    internal static readonly TimeSpan DrainInterval = TimeSpan.FromSeconds(15);

    internal static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The same two times for a batch of the peer's own collection. The second doubles whenever it was too short.</summary>
    private static readonly TimeSpan BatchDrainInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan BatchDrainTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>Time for which a paused upload lets a collection wait for other uploads, which may be unable to pause.</summary>
    private static readonly TimeSpan YieldTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly LinkedList<long> _openSince = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _collections;
    private int _waitingCollections;
    private int _waitingBatches;
    private int _orders;

    /// <summary>Whether a garbage collection waits for uploads.</summary>
    public bool IsCollectionWaiting => Volatile.Read(ref _waitingCollections) > 0;

    /// <summary>Whether an operator waits for the peer's own collection, which needs only a moment without uploads.</summary>
    public bool IsOrderedBatchWaiting => Volatile.Read(ref _orders) > 0 && Volatile.Read(ref _waitingBatches) > 0;

    /// <summary>Runs a collection for which an operator waits.</summary>
    public async Task<T> RunOrderedAsync<T>(Func<Task<T>> collectAsync)
    {
        Interlocked.Increment(ref _orders);
        try
        {
            return await collectAsync();
        }
        finally
        {
            Interlocked.Decrement(ref _orders);
        }
    }

    /// <summary>Returns the ages of the long uploads that hold up such a collection, the oldest first.</summary>
    public IReadOnlyList<TimeSpan> ListAwaitedUploads()
    {
        lock (_lock)
        {
            return Volatile.Read(ref _orders) > 0 && _waitingCollections > 0
                ? [.. _openSince.Select(since => time.GetElapsedTime(since)).Where(static age => age >= DrainTimeout)]
                : [];
        }
    }

    /// <summary>Registers an upload, after a running garbage collection.</summary>
    public async Task<Upload> BeginAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (_collections == 0)
                    return new Upload(this, _openSince.AddLast(time.GetTimestamp()));
                changed = _changed.Task;
            }
            await changed.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Registers an upload again that has paused. A collection that is waiting goes first.</summary>
    public async Task<Upload> ResumeAsync(CancellationToken cancellationToken)
    {
        await WaitUntilAsync(() => _waitingCollections == 0, YieldTimeout, cancellationToken);
        return await BeginAsync(cancellationToken);
    }

    /// <summary>Waits until no upload is open. Uploads wait until the result is disposed.</summary>
    public Task<IDisposable> BeginCollectionAsync(CancellationToken cancellationToken) =>
        BeginCollectionAsync(isBatch: false, cancellationToken);

    /// <summary>Does the same for a limited time. Returns no collection if uploads have outlasted it.</summary>
    public Task<(IDisposable? Collection, TimeSpan Waited)> TryBeginCollectionAsync(TimeSpan limit, CancellationToken cancellationToken) =>
        TryBeginCollectionAsync(limit, isBatch: false, cancellationToken);

    /// <summary>
    /// Does the same for one of the many short batches of the peer's own collection. It holds new uploads back sooner and more briefly,
    /// and not at all beside an upload that is too old to be about to end.
    /// </summary>
    public Task<(IDisposable? Collection, TimeSpan Waited)> TryBeginBatchAsync(TimeSpan limit, CancellationToken cancellationToken) =>
        TryBeginCollectionAsync(limit, isBatch: true, cancellationToken);

    private async Task<IDisposable> BeginCollectionAsync(bool isBatch, CancellationToken cancellationToken)
    {
        CountWaiting(1);
        try
        {
            return await WaitForGapAsync(isBatch, cancellationToken);
        }
        finally
        {
            CountWaiting(-1);
        }

        void CountWaiting(int change) => Change(() =>
        {
            _waitingCollections += change;
            _waitingBatches += isBatch ? change : 0;
        });
    }

    private async Task<(IDisposable? Collection, TimeSpan Waited)> TryBeginCollectionAsync(
        TimeSpan limit, bool isBatch, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        using var deadline = new Deadline(limit, time, cancellationToken);
        try
        {
            return (await BeginCollectionAsync(isBatch, deadline.Token), time.GetElapsedTime(began));
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            return (null, time.GetElapsedTime(began));
        }
    }

    private async Task<IDisposable> WaitForGapAsync(bool isBatch, CancellationToken cancellationToken)
    {
        var (interval, timeout) = isBatch ? (BatchDrainInterval, BatchDrainTimeout) : (DrainInterval, DrainTimeout);
        while (true)
        {
            lock (_lock)
            {
                if (_openSince.Count == 0)
                {
                    _collections++;
                    return new Collection(this);
                }
            }

            if (await WaitUntilNoneIsOpenAsync(interval, cancellationToken) || (isBatch && HasLongUpload()))
                continue;
            if (await TryDrainAsync(timeout, cancellationToken) is { } drained)
                return drained;
            timeout = timeout * 2 < DrainTimeout ? timeout * 2 : DrainTimeout;
        }
    }

    private bool HasLongUpload()
    {
        lock (_lock)
            return _openSince.First is { } oldest && time.GetElapsedTime(oldest.Value) >= DrainTimeout;
    }

    /// <summary>
    /// Holds new uploads back for a moment. Returns the collection if all others have ended by then.
    /// </summary>
    private async Task<IDisposable?> TryDrainAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        lock (_lock)
            _collections++;
        using var barrier = new Collection(this);
        await WaitUntilNoneIsOpenAsync(timeout, cancellationToken);
        lock (_lock)
        {
            if (_openSince.Count > 0)
                return null;
            _collections++;
            return new Collection(this);
        }
    }

    private Task<bool> WaitUntilNoneIsOpenAsync(TimeSpan limit, CancellationToken cancellationToken) =>
        WaitUntilAsync(() => _openSince.Count == 0, limit, cancellationToken);

    private async Task<bool> WaitUntilAsync(Func<bool> condition, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var timeout = new Deadline(limit, time, cancellationToken);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task changed;
            lock (_lock)
            {
                if (condition() || timeout.HasExpired)
                    return condition();
                changed = _changed.Task;
            }
            await changed.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Change(Action change)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            change();
            changed = _changed;
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        changed.SetResult();
    }

    private sealed class Collection(UploadTracker owner) : IDisposable
    {
        private int _disposed;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _disposed, 1) == 0)
                owner.Change(() => owner._collections--);
        }
    }

    /// <summary>An open upload; it ends when it is disposed. Not thread-safe.</summary>
    public sealed class Upload : IDisposable
    {
        private readonly UploadTracker _owner;
        private readonly LinkedListNode<long> _entry;
        private bool _disposed;

        internal Upload(UploadTracker owner, LinkedListNode<long> entry) => (_owner, _entry) = (owner, entry);

        /// <inheritdoc/>
        public void Dispose()
        {
            if (_disposed)
                return;
            _disposed = true;
            _owner.Change(() => _owner._openSince.Remove(_entry));
        }
    }
}
