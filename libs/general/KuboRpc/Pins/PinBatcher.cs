using Ipld;

namespace KuboRpc;

/// <summary>
/// Joins concurrent pins of stored content into one request. Those that arrive while a batch runs form the next. After a batch that
/// fails, ever more pins go singly, so content that must be fetched costs few further requests. Thread-safe.
/// </summary>
/// <param name="pinStored">Pins all CIDs and returns their sizes, or returns null.</param>
/// <param name="timeProvider">Clock.</param>
internal sealed class PinBatcher(Func<IReadOnlyList<Cid>, Task<long[]?>> pinStored, TimeProvider timeProvider)
{
    /// <summary>Number of pins that go singly at first: a batch pays only in a long queue.</summary>
    internal const int MinSingles = 32;

    private const int MaxSingles = 1024;
    private const int MaxBatchSize = 100;

    private static readonly TimeSpan CancelGrace = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private List<Cid>? _open;
    private Task<Dictionary<Cid, long>> _last = Task.FromResult<Dictionary<Cid, long>>([]);
    private (Task Batch, List<Cid> Members) _running = (Task.CompletedTask, []);
    private int _singles = MinSingles;
    private int _backoff = MinSingles;

    /// <summary>Pins a CID that has no recursive pin. Returns its size, or null if it needs a request of its own.</summary>
    public async Task<long?> TryPinAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (Join(cid) is not { } batch)
            return null;
        try
        {
            return (await batch.WaitAsync(cancellationToken)).TryGetValue(cid, out var size) ? size : null;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // A running batch is not cancelled, which could drop pins of the others.
            if (!TryLeave(cid, batch))
                await Task.WhenAny(batch, Task.Delay(CancelGrace, timeProvider, CancellationToken.None));
            throw;
        }
    }

    /// <summary>Waits for a running batch with this CID, which would undo an unpin. Its members receive its error.</summary>
    public Task WaitForBatchAsync(Cid cid, CancellationToken cancellationToken)
    {
        lock (_lock)
            return _running.Members.Contains(cid) ? Task.WhenAny([_running.Batch]).WaitAsync(cancellationToken) : Task.CompletedTask;
    }

    private Task<Dictionary<Cid, long>>? Join(Cid cid)
    {
        lock (_lock)
        {
            if (_singles > 0 || _open?.Count == MaxBatchSize)
            {
                _singles = Math.Max(0, _singles - 1);
                return null;
            }

            if (_open is null)
                _last = RunAsync(_open = [], _last);
            _open.Add(cid);
            return _last;
        }
    }

    private bool TryLeave(Cid cid, Task batch)
    {
        lock (_lock)
            return batch == _last && _open is not null && _open.Remove(cid);
    }

    private async Task<Dictionary<Cid, long>> RunAsync(List<Cid> members, Task previous)
    {
        // The members of the previous batch receive its error.
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            (_running, _open) = ((_last, members), null);
            if (_singles > 0 || members.Count == 0)
                return [];
        }

        Cid[] cids = [.. members.Distinct()];
        var sizes = await pinStored(cids);
        lock (_lock)
            (_singles, _backoff) = sizes is null ? (_backoff, Math.Min(2 * _backoff, MaxSingles)) : (0, MinSingles);
        return cids.Zip(sizes ?? []).ToDictionary();
    }
}
