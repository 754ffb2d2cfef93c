namespace Cluster.Testing;

/// <summary>A clock that jumps to the end of each timer, and fires it at once.</summary>
public sealed class SkippingTimeProvider : TimeProvider
{
    public TimeSpan Elapsed { get; private set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Elapsed.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime == Timeout.InfiniteTimeSpan)
            return System.CreateTimer(callback, state, dueTime, period);
        Elapsed += dueTime;
        return System.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
