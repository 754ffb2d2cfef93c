namespace KuboRpc.Http;

/// <summary>
/// How long a call may take: a limit of the whole, or (when <see cref="Restart"/> is called) since the last progress.
/// </summary>
internal sealed class RequestTimeout : IDisposable
{
    /// <summary>Text of a call that ended at its limit.</summary>
    public const string DeadlineExceeded = "context deadline exceeded";

    /// <summary>Error of a pin without progress, as in v1.1.6.</summary>
    public const string Canceled = "context canceled";

    private readonly TimeSpan? _limit;
    private readonly CancellationTokenSource _expired;
    private readonly CancellationTokenSource _linked;
    private readonly CancellationToken _caller;

    public RequestTimeout(TimeSpan? limit, string reason, TimeProvider timeProvider, CancellationToken caller)
    {
        _limit = limit;
        _caller = caller;
        Reason = reason;
        // CancellationTokenSource accepts at most about 49 days.
        if (limit > TimeSpan.FromDays(40))
            _limit = limit = null;
        _expired = limit is { } span ? new CancellationTokenSource(span, timeProvider) : new CancellationTokenSource();
        _linked = CancellationTokenSource.CreateLinkedTokenSource(caller, _expired.Token);
    }

    public string Reason { get; }

    /// <summary>The cause that the call fails with at its limit.</summary>
    public KuboErrorCause Cause { get; init; }

    public CancellationToken Token => _linked.Token;

    /// <summary>Whether the limit, and not the caller, ended the call.</summary>
    public bool Expired => _expired.IsCancellationRequested && !_caller.IsCancellationRequested;

    public CancellationToken Caller => _caller;

    public void Restart(TimeSpan extra = default)
    {
        if (_limit is { } span)
            _expired.CancelAfter(span + extra);
    }

    /// <summary>Stops the clock until the next <see cref="Restart"/>: the IPFS daemon is not to blame for the current delay.</summary>
    public void Pause() => _expired.CancelAfter(Timeout.InfiniteTimeSpan);

    public void Dispose()
    {
        _linked.Dispose();
        _expired.Dispose();
    }
}
