namespace Cluster.Testing;

/// <summary>A clock whose time of day is wrong. Its timestamps and timers are unaffected, as on a machine whose clock was set.</summary>
public sealed class ShiftedTimeProvider(TimeProvider inner) : DelegatingTimeProvider(inner)
{
    public TimeSpan Shift { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
}
