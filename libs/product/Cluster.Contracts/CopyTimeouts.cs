namespace Cluster.Contracts;

/// <summary>The times after which a wait for copies gives its holders up.</summary>
public static class CopyTimeouts
{
    /// <summary>The time for which a wait goes on while no holder works. <c>pin_timeout</c> ends a pin that makes no progress.</summary>
    public static readonly TimeSpan Idle = TimeSpan.FromMinutes(2);

    /// <summary>The time for which the error of a holder may be older than the record.</summary>
    public static readonly TimeSpan ErrorDelay = TimeSpan.FromSeconds(10);
}
