namespace Cluster.Hosting.Workers;

/// <summary>A token that is cancelled when a time limit passes or when the caller's token is cancelled.</summary>
public sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _timer;
    private readonly CancellationTokenSource _linked;

    /// <summary>Starts the time limit.</summary>
    /// <param name="limit">The time from now, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="time">The clock that measures it.</param>
    /// <param name="cancellationToken">The caller's token.</param>
    public Deadline(TimeSpan limit, TimeProvider time, CancellationToken cancellationToken)
    {
        _timer = new CancellationTokenSource(limit, time);
        _linked = CancellationTokenSource.CreateLinkedTokenSource(_timer.Token, cancellationToken);
        Token = _linked.Token;
    }

    /// <summary>Starts the time limit for work that two other tokens can end, such as that of a stream and that of its host.</summary>
    public Deadline(TimeSpan limit, TimeProvider time, CancellationToken first, CancellationToken second)
    {
        _timer = new CancellationTokenSource(limit, time);
        _linked = CancellationTokenSource.CreateLinkedTokenSource(_timer.Token, first, second);
        Token = _linked.Token;
    }

    /// <summary>The token to pass to the limited work.</summary>
    public CancellationToken Token { get; }

    /// <summary>Whether the time limit has passed, as opposed to the caller having cancelled.</summary>
    public bool HasExpired => _timer.IsCancellationRequested;

    /// <summary>Starts a new time limit from now, unless the previous one has passed.</summary>
    public void Restart(TimeSpan limit) => _timer.CancelAfter(limit);

    /// <summary>Stops the clock until <see cref="Restart"/> is called.</summary>
    public void Suspend() => _timer.CancelAfter(Timeout.InfiniteTimeSpan);

    /// <inheritdoc/>
    public void Dispose()
    {
        _linked.Dispose();
        _timer.Dispose();
    }
}
