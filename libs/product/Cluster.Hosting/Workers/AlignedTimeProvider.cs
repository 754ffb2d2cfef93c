namespace Cluster.Hosting.Workers;

/// <summary>
/// The system's clock, whose timers of a second or more first fire at the next whole second. Periodic work then wakes an idle process
/// once for all of it, and waking costs far more than most of that work does. It is meant for pauses, and not for time limits.
/// </summary>
public sealed class AlignedTimeProvider : TimeProvider
{
    private const long GridMilliseconds = 1000;

    // Work that begins on the grid takes a moment, and a pause of one second after it must not become one of two.
    private const long ToleranceMilliseconds = 30;

    private static readonly AlignedTimeProvider Instance = new();

    private AlignedTimeProvider()
    {
    }

    /// <summary>Returns this clock for the system's. The clock of a test stays as it is.</summary>
    public static TimeProvider From(TimeProvider timeProvider) => timeProvider == System ? Instance : timeProvider;

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, Align(dueTime, Environment.TickCount64), period);

    /// <summary>Returns the delay that ends on the grid, given the milliseconds of the clock by which timers run.</summary>
    internal static TimeSpan Align(TimeSpan delay, long now)
    {
        var milliseconds = (long)delay.TotalMilliseconds;
        if (milliseconds < GridMilliseconds)
            return delay;
        var earliest = now + milliseconds - ToleranceMilliseconds;
        return TimeSpan.FromMilliseconds(((earliest + GridMilliseconds - 1) / GridMilliseconds * GridMilliseconds) - now);
    }
}
