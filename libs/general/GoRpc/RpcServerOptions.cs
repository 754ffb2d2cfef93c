namespace GoRpc;

/// <summary>Timeouts for the parts of a call. Methods limit the whole call.</summary>
public sealed record RpcServerOptions
{
    /// <summary>Time for the request (service, method and the only argument), or for each kilobyte of a long one. Seconds are plenty, for the
    /// caller sends it in one piece.</summary>
    public TimeSpan Request { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Timeout for a caller that does not read. One that merges the lists of several peers reads nothing while it waits for the slowest of them.
    /// </summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>Clock and timers.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
