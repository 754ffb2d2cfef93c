namespace Cluster.Hosting.Workers;

/// <summary>Says when the next step of a worker is due.</summary>
public readonly record struct Pace
{
    /// <summary>A timer runs for 49 days at most, but people turn work off by configuring an interval of a year.</summary>
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromDays(30);

    private Pace(TimeSpan earliest, TimeSpan latest) => (Earliest, Latest) = (earliest, latest);

    /// <summary>There is more work, so the next step follows at once.</summary>
    public static Pace Busy => default;

    /// <summary>The next step is due when <see cref="IWorker.WaitAsync"/> completes.</summary>
    public static Pace Idle => new(TimeSpan.Zero, TimeSpan.MaxValue);

    /// <summary>The worker has no further step.</summary>
    public static Pace Done => new(TimeSpan.MaxValue, TimeSpan.MaxValue);

    /// <summary>The pause that new work does not shorten.</summary>
    public TimeSpan Earliest { get; }

    /// <summary>The time after which the step is due without new work, or <see cref="TimeSpan.MaxValue"/> if there is none.</summary>
    public TimeSpan Latest { get; }

    /// <summary>The next step is due after a delay, whether or not new work arrives.</summary>
    public static Pace After(TimeSpan delay) => new(NotNegative(delay), NotNegative(delay));

    /// <summary>The next step is due when <see cref="IWorker.WaitAsync"/> completes, and after a delay at the latest.</summary>
    public static Pace IdleFor(TimeSpan delay) => new(TimeSpan.Zero, NotNegative(delay));

    /// <summary>Returns this pace with a pause at its beginning that new work does not shorten.</summary>
    public Pace NotBefore(TimeSpan pause) => pause <= Earliest ? this : new(pause, pause > Latest ? pause : Latest);

    /// <summary>Completes when the next step of a worker is due.</summary>
    public async Task WaitAsync(IWorker worker, TimeProvider time, CancellationToken cancellationToken)
    {
        await DelayAsync(Earliest, time, cancellationToken);
        if (Latest == Earliest)
            return;
        if (Latest == TimeSpan.MaxValue)
        {
            await worker.WaitAsync(cancellationToken);
            return;
        }

        using var due = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var first = await Task.WhenAny(worker.WaitAsync(due.Token), DelayAsync(Latest - Earliest, time, due.Token));

        // CancelAsync would move to the thread pool, which a simulation does not control.
        due.Cancel();
        await first;
    }

    private static TimeSpan NotNegative(TimeSpan delay) => delay < TimeSpan.Zero ? TimeSpan.Zero : delay;

    private static async Task DelayAsync(TimeSpan delay, TimeProvider time, CancellationToken cancellationToken)
    {
        for (; delay > MaxTimerDelay; delay -= MaxTimerDelay)
            await Task.Delay(MaxTimerDelay, time, cancellationToken);
        await Task.Delay(delay, time, cancellationToken);
    }
}
