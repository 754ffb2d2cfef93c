using Cluster.Contracts;
using Retries;

namespace Cluster.RestClient;

/// <summary>Times the attempts of a transfer that has broken off, and which has shown before that its address is right. No I/O.</summary>
public sealed class Outage(TimeProvider timeProvider)
{
    /// <summary>A router restarts within a minute, and the peers need up to another one to meet again.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(3);

    private static readonly Backoff Delays = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8));

    private readonly long _began = timeProvider.GetTimestamp();

    /// <summary>The number of pauses so far.</summary>
    public int Pauses { get; private set; }

    /// <summary>Returns whether an error says that the peer, or something that it needs, cannot be reached at the moment.</summary>
    public static bool Explains(ClusterApiException error) =>
        error.Failure is RequestFailure.None or RequestFailure.NotConnected or RequestFailure.UnknownHost or RequestFailure.ProxyFailed
        && (IsPassingStatus(error.Error.Code)
            || error.Cause is ErrorCause.ServiceRestarting or ErrorCause.ShuttingDown or ErrorCause.NoCopyAvailable);

    /// <summary>Returns whether a status names a condition that passes. Proxies end a slow request with 408 or 499.</summary>
    public static bool IsPassingStatus(int status) => status is 0 or 408 or 429 or 499 or 502 or 503 or 504;

    /// <summary>Returns the pause before the next attempt.</summary>
    /// <exception cref="ClusterApiException">The outage has lasted too long. This is the given error, marked as such.</exception>
    public TimeSpan GetPause(ClusterApiException error) => timeProvider.GetElapsedTime(_began) < MaxDuration
        ? Delays.After(Pauses++)
        : throw new ClusterApiException(error.Error, error) { Cause = error.Cause, Failure = RequestFailure.LongOutage };
}
