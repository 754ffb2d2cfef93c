namespace Libp2p.Tests.Networks;

/// <summary>The system's clock with timers that take ten times as long, so that a busy machine stays within the product's limits.</summary>
internal sealed class PatientTimeProvider : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? dueTime * 10 : dueTime, period);
}
