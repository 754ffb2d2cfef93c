namespace Cluster.Testing;

/// <summary>A clock on which no time elapses although its timers fire, for services that start slowly on a busy machine.</summary>
public sealed class NoTimeoutTimeProvider : TimeProvider
{
    public override long GetTimestamp() => 0;
}
