using Ipld;

namespace Cluster.Connector.Space;

/// <summary>
/// Interrupts the running pins for work that deletes blocks, and starts them again afterwards. Kubo deletes blocks only under its
/// garbage-collection lock, which it gets when no <c>pin/add</c> runs. While it waits for that lock it begins no other pin or add, so one
/// slow fetch would stop the whole peer. Thread-safe.
/// </summary>
public sealed class FetchGate
{
    private readonly Lock _lock = new();
    private readonly HashSet<Fetch> _running = [];
    private TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _pauses;

    /// <summary>The CIDs whose pins are running.</summary>
    public IReadOnlyList<Cid> Running
    {
        get
        {
            lock (_lock)
                return [.. _running.Select(static fetch => fetch.Cid).Distinct()];
        }
    }

    /// <summary>Runs a pin outside of all pauses. If a pause interrupts it, it runs again after that pause.</summary>
    public async Task RunAsync(Cid cid, Func<CancellationToken, Task> pin, CancellationToken cancellationToken)
    {
        while (true)
        {
            var fetch = await EnterAsync(cid, cancellationToken);
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, fetch.Interruption.Token);
            try
            {
                await pin(ended.Token);
                return;
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                // The next attempt finds the blocks that have arrived so far.
            }
            finally
            {
                lock (_lock)
                    _running.Remove(fetch);
                fetch.Ended.SetResult();
            }
        }
    }

    /// <summary>Interrupts all pins and waits for their end. None runs until the result is disposed.</summary>
    public async Task<Pause> PauseAsync(CancellationToken cancellationToken)
    {
        Fetch[] running;
        lock (_lock)
        {
            _pauses++;
            running = [.. _running];
        }

        var pause = new Pause(this, [.. running.Select(static fetch => fetch.Cid).Distinct()]);
        try
        {
            await InterruptAsync(running, cancellationToken);
            return pause;
        }
        catch
        {
            pause.Dispose();
            throw;
        }
    }

    /// <summary>Lets no pin begin until the result is disposed. The running ones go on.</summary>
    public Pause PauseNew()
    {
        lock (_lock)
            _pauses++;
        return new(this, []);
    }

    /// <summary>Has the running pins of some CIDs begin again, and waits for the end of their present attempts.</summary>
    public Task RestartAsync(IReadOnlyCollection<Cid> cids, CancellationToken cancellationToken)
    {
        Fetch[] running;
        lock (_lock)
            running = [.. _running.Where(fetch => cids.Contains(fetch.Cid))];
        return InterruptAsync(running, cancellationToken);
    }

    private static async Task InterruptAsync(Fetch[] running, CancellationToken cancellationToken)
    {
        await Task.WhenAll(running.Select(static fetch => fetch.Interruption.CancelAsync()));
        await Task.WhenAll(running.Select(static fetch => fetch.Ended.Task)).WaitAsync(cancellationToken);
    }

    private async ValueTask<Fetch> EnterAsync(Cid cid, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task resumed;
            lock (_lock)
            {
                if (_pauses == 0)
                {
                    var fetch = new Fetch(cid);
                    _running.Add(fetch);
                    return fetch;
                }

                resumed = _resumed.Task;
            }

            await resumed.WaitAsync(cancellationToken);
        }
    }

    private void Resume()
    {
        lock (_lock)
        {
            if (--_pauses > 0)
                return;
            _resumed.SetResult();
            _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>A pause of all pins, which ends when it is disposed.</summary>
    public sealed class Pause : IDisposable
    {
        private FetchGate? _gate;

        internal Pause(FetchGate gate, IReadOnlyList<Cid> interrupted)
        {
            _gate = gate;
            Interrupted = interrupted;
        }

        /// <summary>The CIDs whose pins were running when the pause began.</summary>
        public IReadOnlyList<Cid> Interrupted { get; }

        /// <inheritdoc/>
        public void Dispose() => Interlocked.Exchange(ref _gate, null)?.Resume();
    }

    private sealed class Fetch(Cid cid)
    {
        public Cid Cid => cid;

        // It is not disposed, because it has no timer and may be cancelled after the end of the pin.
        public CancellationTokenSource Interruption { get; } = new();

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
