namespace Cluster.Hosting.Workers;

/// <summary>A token that is cancelled when a time limit passes or when the caller's token is cancelled.</summary>
public sealed class Deadline : IDisposable
{
    // Every call of a pin has a deadline, so one source serves both causes.
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _first;
    private readonly CancellationTokenRegistration _second;
    private volatile bool _isCancelledByCaller;

    /// <summary>Starts the time limit.</summary>
    /// <param name="limit">The time from now, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="time">The clock that measures it.</param>
    /// <param name="cancellationToken">The caller's token.</param>
    public Deadline(TimeSpan limit, TimeProvider time, CancellationToken cancellationToken)
        : this(limit, time, cancellationToken, CancellationToken.None)
    {
    }

    /// <summary>Starts the time limit for work that two other tokens can end, such as that of a stream and that of its host.</summary>
    public Deadline(TimeSpan limit, TimeProvider time, CancellationToken first, CancellationToken second)
    {
        _source = new CancellationTokenSource(limit, time);
        Token = _source.Token;
        _first = first.UnsafeRegister(static self => ((Deadline)self!).Cancel(), this);
        _second = second.UnsafeRegister(static self => ((Deadline)self!).Cancel(), this);
    }

    /// <summary>The token to pass to the limited work.</summary>
    public CancellationToken Token { get; }

    /// <summary>Whether the time limit has passed before the caller cancelled.</summary>
    public bool HasExpired => Token.IsCancellationRequested && !_isCancelledByCaller;

    /// <summary>Starts a new time limit from now, unless the previous one has passed.</summary>
    public void Restart(TimeSpan limit) => _source.CancelAfter(limit);

    /// <summary>Stops the clock until <see cref="Restart"/> is called.</summary>
    public void Suspend() => _source.CancelAfter(Timeout.InfiniteTimeSpan);

    /// <inheritdoc/>
    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
        _source.Dispose();
    }

    private void Cancel()
    {
        if (Token.IsCancellationRequested)
            return;
        _isCancelledByCaller = true;
        _source.Cancel();
    }
}
