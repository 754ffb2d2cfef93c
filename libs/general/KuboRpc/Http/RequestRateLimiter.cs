namespace KuboRpc;

/// <summary>
/// Limits requests to one per second after more than ten consecutive connection errors, until the IPFS daemon responds. The other callers
/// wait for the result of that request: they proceed if there is a response and fail otherwise, so that they do not queue up for an IPFS
/// daemon that is down.
/// </summary>
public sealed class RequestRateLimiter(TimeProvider timeProvider)
{
    /// <summary>Failures in a row that are let through at full speed.</summary>
    public const int FailuresAllowed = 10;

    /// <summary>Interval between requests while the IPFS daemon is down.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Maximum number of intervals that a caller waits for the result of another request.</summary>
    private const int MaxWaits = 10;

    private readonly Lock _lock = new();
    private TaskCompletionSource _lifted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _nextOpening;
    private int _failures;

    /// <summary>Raised with true when the limit begins (<c>Rate-limiting requests to 1req/s</c>) and with false when it is lifted.</summary>
    public event Action<bool>? LimitChanged;

    /// <summary>Number of connection errors since the last response.</summary>
    public int Failures => Volatile.Read(ref _failures);

    /// <summary>Whether requests are let through only once a second.</summary>
    public bool IsLimiting => Failures > FailuresAllowed;

    /// <summary>Why the last request failed.</summary>
    public string LastFailure { get; private set; } = "";

    /// <summary>Returns whether the caller may send; waits up to ten seconds for the result of another request.</summary>
    public ValueTask<bool> TryAcquireAsync(CancellationToken cancellationToken) =>
        IsLimiting ? WaitAsync(cancellationToken) : ValueTask.FromResult(true);

    /// <summary>Records an HTTP response, whatever its status.</summary>
    public void OnResponse()
    {
        if (Failures == 0)
            return;
        TaskCompletionSource? lifted = null;
        lock (_lock)
        {
            if (_failures > FailuresAllowed)
            {
                lifted = _lifted;
                _lifted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
            _failures = 0;
        }
        if (lifted == null)
            return;
        lifted.SetResult();
        LimitChanged?.Invoke(false);
    }

    /// <summary>A request found no daemon.</summary>
    /// <param name="cause">Why.</param>
    public void Failed(string cause)
    {
        bool begins;
        TaskCompletionSource failed;
        lock (_lock)
        {
            failed = _failed;
            _failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            LastFailure = cause;
            _failures++;
            begins = _failures == FailuresAllowed + 1;
            if (begins)
                _nextOpening = timeProvider.GetTimestamp() + Ticks(Interval);
        }
        failed.SetResult();
        if (begins)
            LimitChanged?.Invoke(true);
    }

    private long Ticks(TimeSpan span) => (long)(span.TotalSeconds * timeProvider.TimestampFrequency);

    private async ValueTask<bool> WaitAsync(CancellationToken cancellationToken)
    {
        Task lifted;
        TimeSpan wait;
        lock (_lock)
        {
            if (TryPass(out wait))
                return true;
            lifted = _lifted.Task;
        }
        try
        {
            await lifted.WaitAsync(wait, timeProvider, cancellationToken);
            return true;
        }
        catch (TimeoutException)
        {
            // The gate should be open now.
        }

        var (openings, opening) = (0, 0L);
        while (true)
        {
            Task failed;
            lock (_lock)
            {
                if (TryPass(out wait))
                    return true;
                // A timer may wake a little early: then it is still the same opening.
                if (opening != _nextOpening && openings++ == MaxWaits)
                    return !IsLimiting;
                opening = _nextOpening;
                (lifted, failed) = (_lifted.Task, _failed.Task);
            }

            try
            {
                await Task.WhenAny(lifted, failed).WaitAsync(wait, timeProvider, cancellationToken);
                return !IsLimiting;
            }
            catch (TimeoutException)
            {
                // The other request has neither a response nor an error: the IPFS daemon is slow, for example after its start.
            }
        }
    }

    private bool TryPass(out TimeSpan wait)
    {
        var now = timeProvider.GetTimestamp();
        wait = TimeSpan.Zero;
        if (_failures <= FailuresAllowed)
            return true;
        if (now < _nextOpening)
        {
            // Timers count whole milliseconds, and none would be no wait.
            wait = TimeSpan.FromMilliseconds(Math.Ceiling(timeProvider.GetElapsedTime(now, _nextOpening).TotalMilliseconds));
            return false;
        }
        _nextOpening = now + Ticks(Interval);
        return true;
    }
}
