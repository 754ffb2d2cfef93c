using Cluster.CommandLine;

namespace Cluster.Ctl.Commands;

/// <summary>Chooses how long a command waits for the cluster. Null stands for no limit.</summary>
internal static class WaitTimeout
{
    // Timers accept at most about 49 days.
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(40);

    // The status of a pin is first requested after a second.
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>Returns the global option <c>--timeout</c>.</summary>
    public static TimeSpan? GetGlobal(Invocation invocation) => Limit(TimeSpan.FromSeconds(invocation.Integer("timeout")));

    /// <summary>Returns <c>--wait-timeout</c> for one pin, or without that option <c>--timeout</c>.</summary>
    public static TimeSpan? Get(Invocation invocation)
    {
        if (!invocation.IsGiven("wait-timeout"))
            return GetGlobal(invocation) is var global && global < MinTimeout ? MinTimeout : global;

        // v1.1.6 takes a second or less as no limit.
        var timeout = invocation.Duration("wait-timeout").ToTimeSpan();
        return timeout > TimeSpan.FromSeconds(1) ? Limit(timeout) : null;
    }

    private static TimeSpan? Limit(TimeSpan timeout) => timeout > TimeSpan.Zero && timeout < MaxTimeout ? timeout : null;
}
