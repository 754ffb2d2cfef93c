namespace Cluster.Testing;

/// <summary>The system's clock with timers that take another time than they were set to.</summary>
public sealed class RetimedTimeProvider(Func<TimeSpan, TimeSpan> changeDueTime) : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? changeDueTime(dueTime) : dueTime, period);
}
