using Retries;

namespace Cluster.Supervision;

/// <summary>Delay before a service is restarted: none the first time, then doubling while the service does not stay up.</summary>
internal sealed class RestartPolicy
{
    /// <summary>A service that ran this long is healthy: its next end counts as the first.</summary>
    public static readonly TimeSpan Healthy = TimeSpan.FromSeconds(10);

    /// <summary>The pause after the second end in a row.</summary>
    public static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Pauses grow no longer.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    private int ends;

    /// <summary>The pause before the next start.</summary>
    /// <param name="ran">How long the service ran.</param>
    public TimeSpan NextPause(TimeSpan ran)
    {
        ends = ran >= Healthy ? 1 : ends + 1;
        return ends == 1 ? TimeSpan.Zero : new Backoff(MinDelay, MaxDelay).After(ends - 2);
    }
}
