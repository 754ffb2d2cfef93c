using KuboRpc.Http;

namespace KuboRpc;

/// <summary>
/// Holds pins back while this client collects garbage: Kubo locks pinning until the end of a collection, which may take hours. Pins that run already make no
/// progress meanwhile, so that their timeouts are suspended. Thread-safe.
/// </summary>
internal sealed class GarbageCollectionGate
{
    private readonly Lock _lock = new();
    private readonly HashSet<RequestTimeout> _timeouts = [];
    private TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running;

    /// <summary>Waits until no collection is running.</summary>
    public Task WaitAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _running == 0 ? Task.CompletedTask : _ended.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Marks a collection as running.</summary>
    public void Begin()
    {
        lock (_lock)
        {
            if (_running++ > 0)
                return;
            foreach (var timeout in _timeouts)
                timeout.Pause();
        }
    }

    /// <summary>Marks it as ended.</summary>
    public void End()
    {
        TaskCompletionSource ended;
        lock (_lock)
        {
            if (--_running > 0)
                return;
            foreach (var timeout in _timeouts)
                timeout.Restart();
            ended = _ended;
            _ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        ended.SetResult();
    }

    /// <summary>Suspends the timeout of a pin during collections.</summary>
    public void Add(RequestTimeout timeout)
    {
        lock (_lock)
        {
            _timeouts.Add(timeout);
            if (_running > 0)
                timeout.Pause();
        }
    }

    /// <summary>Restarts the timeout of a pin after progress.</summary>
    public void Restart(RequestTimeout timeout)
    {
        lock (_lock)
        {
            if (_running == 0)
                timeout.Restart();
        }
    }

    /// <summary>Call before the timeout is disposed.</summary>
    public void Remove(RequestTimeout timeout)
    {
        lock (_lock)
            _timeouts.Remove(timeout);
    }
}
