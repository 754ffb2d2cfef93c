using Cluster.Contracts;
using Retries;

namespace Cluster.RestClient;

/// <summary>Decides what a client does after a request of a delta has failed. No I/O.</summary>
internal static class DeltaFailure
{
    private const int MaxRepetitions = 3;

    private static readonly Backoff Delays = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8));

    /// <summary>Returns whether the list of known blocks is out of date, or the contacted peer lags behind it.</summary>
    public static bool IsStale(ClusterApiException error) => error.Cause is ErrorCause.BlocksMissing or ErrorCause.NotPinned;

    /// <summary>Returns the time after which a failed request is sent again; null if it is not.</summary>
    /// <param name="error">The failure.</param>
    /// <param name="repetitions">How often the request has been repeated already.</param>
    public static TimeSpan? GetDelay(ClusterApiException error, int repetitions) =>
        repetitions < (IsTransient(error) ? MaxRepetitions : error.Cause == ErrorCause.BlocksMissing ? 1 : 0)
            ? Delays.After(repetitions)
            : null;

    /// <summary>Returns whether an upload in pieces waits for the cause of a failure to pass.</summary>
    /// <param name="error">The failure.</param>
    /// <param name="hadPeers">Whether the upload has found enough peers before, so that those which it lacks now are only away.</param>
    public static bool MayPass(ClusterApiException error, bool hadPeers) =>
        IsTransient(error) || (hadPeers && error.Cause is ErrorCause.NotEnoughPeers or ErrorCause.IpfsUnreachable);

    /// <summary>
    /// Returns whether an ordinary add follows. That is so in any doubt, unless the peer cannot be reached, or the add would give up
    /// pieces that a later run can use.
    /// </summary>
    public static bool NeedsFullUpload(ClusterApiException error, bool hasPieces, bool keepsPiecesAtQuota) => error.Cause switch
    {
        ErrorCause.BlocksMissing or ErrorCause.NotPinned or ErrorCause.CopyNotHealed => true,
        ErrorCause.QuotaExceeded => !(hasPieces && keepsPiecesAtQuota),
        ErrorCause.Forbidden or ErrorCause.CidDenied => false,
        ErrorCause.NotEnoughPeers when error.Failure == RequestFailure.LongOutage => false,
        _ => IsUnsupported(error) || !(hasPieces || Outage.IsPassingStatus(error.Error.Code)),
    };

    /// <summary>Returns whether a proxy may have ended a request for its length. The peer's other errors have a cause.</summary>
    public static bool MayBeCut(ClusterApiException error) => error.Cause is ErrorCause.Unspecified or ErrorCause.UploadTruncated;

    /// <summary>Returns whether a peer takes no deltas. An older one lacks the method, and rejects the format as an option.</summary>
    public static bool IsUnsupported(ClusterApiException error) =>
        error.Cause is ErrorCause.FullUploadNeeded or ErrorCause.UnknownMethod or ErrorCause.InvalidAddOption
        || error is { Cause: ErrorCause.Unspecified, Error.Code: 400 or 404 };

    private static bool IsTransient(ClusterApiException error) =>
        Outage.Explains(error)
        || error is { Failure: RequestFailure.None } and ({ Cause: ErrorCause.Unspecified or ErrorCause.NoMajority, Error.Code: 500 }
            or { Cause: ErrorCause.UploadTruncated });
}
