using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>
/// Keeps the garbage collection of this peer away from blocks that are not pinned yet: it waits until no upload is open, and until the roots of those that ended
/// are pinned. Uploads in turn wait while garbage is collected. Thread-safe.
/// </summary>
/// <param name="isPinnedAsync">Whether a CID is pinned on the IPFS daemon, in any way.</param>
/// <param name="time">Source of the time.</param>
public sealed class UploadTracker(Func<Cid, CancellationToken, Task<bool>> isPinnedAsync, TimeProvider time)
{
    /// <summary>
    /// Time after which the blocks of an upload count as abandoned: an add that failed, or one without a pin on this peer. A user may be waiting for the
    /// garbage collection.
    /// </summary>
    public static readonly TimeSpan PinDelay = TimeSpan.FromSeconds(30);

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

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    // The oldest are forgotten first. They have been pinned long ago, unless thousands of uploads a minute are never pinned.
    private const int MaxUnpinned = 16 * 1024;
    private const int MaxRoots = 16;

    private sealed record UnpinnedUpload(IReadOnlyCollection<Cid> Roots, long Ended);

    private readonly Lock _lock = new();
    private readonly Queue<UnpinnedUpload> _unpinned = new();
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

    /// <summary>Waits until all uploaded blocks are pinned or abandoned. Uploads wait until the result is disposed.</summary>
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
            UnpinnedUpload? unpinned = null;
            lock (_lock)
            {
                while (_unpinned.TryPeek(out unpinned) && time.GetElapsedTime(unpinned.Ended) >= PinDelay)
                    _unpinned.Dequeue();
                if (_openSince.Count == 0 && unpinned == null)
                {
                    _collections++;
                    return new Collection(this);
                }
            }
            if (unpinned == null)
            {
                if (await WaitUntilNoneIsOpenAsync(interval, cancellationToken) || (isBatch && HasLongUpload()))
                    continue;
                if (await TryDrainAsync(timeout, cancellationToken) is { } drained)
                    return drained;
                timeout = timeout * 2 < DrainTimeout ? timeout * 2 : DrainTimeout;
            }
            else if (await IsPinnedAsync(unpinned, cancellationToken))
                Forget(unpinned);
            else
                await Task.Delay(CheckInterval, time, cancellationToken);
        }
    }

    private bool HasLongUpload()
    {
        lock (_lock)
            return _openSince.First is { } oldest && time.GetElapsedTime(oldest.Value) >= DrainTimeout;
    }

    /// <summary>
    /// Holds new uploads back for a moment. Returns the collection if all others have ended by then and left nothing unpinned.
    /// </summary>
    private async Task<IDisposable?> TryDrainAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        lock (_lock)
            _collections++;
        using var hold = new Collection(this);
        await WaitUntilNoneIsOpenAsync(timeout, cancellationToken);
        lock (_lock)
        {
            if (_openSince.Count > 0 || _unpinned.Count > 0)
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

    private async Task<bool> IsPinnedAsync(UnpinnedUpload upload, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var root in upload.Roots)
            {
                if (!await isPinnedAsync(root, cancellationToken))
                    return false;
            }
            return true;
        }
        catch (KuboUnreachableException)
        {
            // Then it deletes nothing either, and the request for the garbage collection reports the reason.
            return true;
        }
    }

    private void Forget(UnpinnedUpload upload)
    {
        lock (_lock)
        {
            if (_unpinned.TryPeek(out var first) && first == upload)
                _unpinned.Dequeue();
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

    private void End(LinkedListNode<long> entry, IReadOnlyCollection<Cid> roots) => Change(() =>
    {
        _openSince.Remove(entry);
        if (roots.Count == 0)
            return;
        if (_unpinned.Count == MaxUnpinned)
            _unpinned.Dequeue();
        _unpinned.Enqueue(new UnpinnedUpload(roots, time.GetTimestamp()));
    });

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
        private readonly Queue<Cid> _roots = new();
        private bool _disposed;

        internal Upload(UploadTracker owner, LinkedListNode<long> entry) => (_owner, _entry) = (owner, entry);

        /// <summary>Notes a root that the upload does not pin itself. Only the last ones count.</summary>
        public void Add(Cid cid)
        {
            if (_roots.Count == MaxRoots)
                _roots.Dequeue();
            _roots.Enqueue(cid);
        }

        /// <inheritdoc/>
        public void Dispose()
        {
            if (_disposed)
                return;
            _disposed = true;
            _owner.End(_entry, _roots);
        }
    }
}
