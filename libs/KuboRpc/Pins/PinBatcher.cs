using Ipld;

namespace KuboRpc;

/// <summary>
/// Joins concurrent pins of stored content into one request. Those that arrive while two batches run form the next. After a batch
/// that fails, ever more pins go singly, so content that must be fetched costs few further requests. Thread-safe.
/// </summary>
/// <remarks>
/// Kubo writes one pin at a time, and spends most of it waiting for its disk. With a second batch it has a pin to write while the first
/// one is being measured, resolved or answered.
/// </remarks>
/// <param name="pinStored">Pins all CIDs and returns their sizes, or returns null.</param>
/// <param name="timeProvider">Clock.</param>
internal sealed class PinBatcher(Func<IReadOnlyList<Cid>, Task<long[]?>> pinStored, TimeProvider timeProvider)
{
    /// <summary>Number of pins that go singly at first: a batch pays only in a long queue.</summary>
    internal const int MinSingles = 32;

    internal const int MaxBatchSize = 100;

    private const int MaxRunningBatches = 2;
    private const int MaxSingles = 1024;

    private static readonly TimeSpan CancelGrace = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly List<Batch> _waiting = [];
    private readonly List<Batch> _running = [];
    private int _senders;
    private int _singles = MinSingles;
    private int _backoff = MinSingles;

    /// <summary>Pins a CID that has no recursive pin. Returns its size, or null if it needs a request of its own.</summary>
    public async Task<long?> TryPinAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (Join(cid) is not { } batch)
            return null;
        try
        {
            return (await batch.Result.Task.WaitAsync(cancellationToken)).TryGetValue(cid, out var size) ? size : null;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // A running batch is not cancelled, which could drop pins of the others.
            if (!TryLeave(cid, batch))
                await Task.WhenAny(batch.Result.Task, Task.Delay(CancelGrace, timeProvider, CancellationToken.None));
            throw;
        }
    }

    /// <summary>Waits for the running batches with this CID, which would undo an unpin. Their members receive their errors.</summary>
    public Task WaitForBatchAsync(Cid cid, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var ends = _running.Where(batch => batch.Members.Contains(cid)).Select(static batch => Task.WhenAny([batch.Result.Task]));
            return Task.WhenAll(ends).WaitAsync(cancellationToken);
        }
    }

    private Batch? Join(Cid cid)
    {
        lock (_lock)
        {
            if (_singles > 0)
            {
                _singles--;
                return null;
            }

            if (_waiting is not [.., { Members.Count: < MaxBatchSize } batch])
                _waiting.Add(batch = new Batch());
            batch.Members.Add(cid);
            if (_senders < MaxRunningBatches)
            {
                // The members receive the results and the errors.
                _senders++;
                _ = Task.Run(SendAllAsync);
            }

            return batch;
        }
    }

    private bool TryLeave(Cid cid, Batch batch)
    {
        lock (_lock)
            return _waiting.Contains(batch) && batch.Members.Remove(cid);
    }

    private async Task SendAllAsync()
    {
        while (TakeNext() is { } batch)
        {
            Cid[] cids = [.. batch.Members.Distinct()];
            try
            {
                var sizes = await pinStored(cids);
                lock (_lock)
                    (_singles, _backoff) = sizes is null ? (_backoff, Math.Min(2 * _backoff, MaxSingles)) : (0, MinSingles);
                batch.Result.SetResult(cids.Zip(sizes ?? []).ToDictionary());
            }
            catch (Exception error)
            {
                batch.Result.SetException(error);
            }

            lock (_lock)
                _running.Remove(batch);
        }
    }

    /// <summary>Returns the next batch to send, or null if the sender is no longer needed.</summary>
    private Batch? TakeNext()
    {
        lock (_lock)
        {
            while (_waiting is [var batch, ..])
            {
                _waiting.RemoveAt(0);
                if (_singles == 0 && batch.Members.Count > 0)
                {
                    _running.Add(batch);
                    return batch;
                }

                batch.Result.SetResult([]);
            }

            _senders--;
            return null;
        }
    }

    private sealed class Batch
    {
        public List<Cid> Members { get; } = [];

        public TaskCompletionSource<Dictionary<Cid, long>> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
