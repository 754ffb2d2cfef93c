using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>
/// Orders the changes of one pin. While an upload leases a CID nothing else changes its pin, and a <c>pin/add</c> that was running starts
/// anew afterwards: Kubo does not show imported blocks to a request that waits for them. It is cancelled before the upload pins, because a
/// cancelled request can drop an existing pin. Thread-safe.
/// </summary>
internal sealed class PinGate
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Cid, List<Lease>> _leases = [];

    private enum Purpose
    {
        Pin,
        Removal,
        Upload,
    }

    /// <summary>Pins after the running removals and uploads, and again whenever an upload interrupts.</summary>
    public async Task PinAsync(Cid cid, Func<CancellationToken, Task> pin, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var lease = Enter(cid, Purpose.Pin, out var earlier);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Interruption.Token);
            try
            {
                foreach (var other in earlier.Where(static other => other.Purpose != Purpose.Pin))
                    await other.Ended.WaitAsync(either.Token);
                await pin(either.Token);
                return;
            }
            catch (OperationCanceledException) when (either.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                // The next round waits for the upload.
            }
        }
    }

    /// <summary>Starts a removal, which lasts until the result is disposed. Returns null while an upload leases the CID.</summary>
    public IDisposable? BeginRemoval(Cid cid)
    {
        lock (_lock)
            return IsLeased(cid) ? null : Enter(cid, Purpose.Removal, out _);
    }

    /// <summary>Returns whether an upload leases a CID.</summary>
    public bool IsLeased(Cid cid)
    {
        lock (_lock)
            return _leases.TryGetValue(cid, out var leases) && leases.Exists(static lease => lease.Purpose == Purpose.Upload);
    }

    /// <summary>Returns whether a removal of a CID is running.</summary>
    public bool IsBeingRemoved(Cid cid)
    {
        lock (_lock)
            return _leases.TryGetValue(cid, out var leases) && leases.Exists(static lease => lease.Purpose == Purpose.Removal);
    }

    /// <summary>Interrupts running pins, then leases a CID until the result is disposed.</summary>
    /// <returns>The lease, and whether a removal is still running.</returns>
    public async Task<(IDisposable Lease, bool IsBeingRemoved)> LeaseAsync(Cid cid, CancellationToken cancellationToken)
    {
        var lease = Enter(cid, Purpose.Upload, out var earlier);
        try
        {
            // A removal is not awaited: in Kubo it may wait for a garbage collection, which waits for the upload.
            foreach (var other in earlier.Where(static other => other.Purpose == Purpose.Pin))
            {
                await other.Interruption.CancelAsync();
                await other.Ended.WaitAsync(cancellationToken);
            }

            return (lease, earlier.Any(static other => other.Purpose == Purpose.Removal));
        }
        catch
        {
            lease.Dispose();
            throw;
        }
    }

    private Lease Enter(Cid cid, Purpose purpose, out Lease[] earlier)
    {
        lock (_lock)
        {
            if (!_leases.TryGetValue(cid, out var leases))
                _leases[cid] = leases = [];
            earlier = leases.ToArray();
            leases.Add(new Lease(this, cid, purpose));
            return leases[^1];
        }
    }

    private sealed class Lease(PinGate gate, Cid cid, Purpose purpose) : IDisposable
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Purpose Purpose => purpose;

        public Task Ended => _ended.Task;

        // Not disposed: it has no timer, and may be cancelled after the end.
        public CancellationTokenSource Interruption { get; } = new();

        public void Dispose()
        {
            lock (gate._lock)
            {
                if (gate._leases.TryGetValue(cid, out var leases) && leases.Remove(this) && leases.Count == 0)
                    gate._leases.Remove(cid);
            }

            _ended.TrySetResult();
        }
    }
}
