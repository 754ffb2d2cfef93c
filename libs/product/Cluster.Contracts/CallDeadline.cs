namespace Cluster.Contracts;

/// <summary>The deadline of a gRPC call. The client compares it with the system's clock, so an injected clock must not be used.</summary>
public static class CallDeadline
{
    /// <summary>Returns the deadline of a call that begins now.</summary>
    public static DateTime After(TimeSpan timeout) => TimeProvider.System.GetUtcNow().UtcDateTime + timeout;
}
