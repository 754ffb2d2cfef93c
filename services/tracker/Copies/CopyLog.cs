using Ipld;

namespace Cluster.Tracker.Copies;

internal static partial class CopyLog
{
    [LoggerMessage(2501, LogLevel.Warning, "keeping {Count} copies until the allocated peers confirm theirs, such as {Cid}: {Reason}")]
    public static partial void Retaining(ILogger logger, long count, Cid cid, string reason);

    [LoggerMessage(2502, LogLevel.Error, "the copy of {Cid} in the IPFS daemon is damaged: {Reason}")]
    public static partial void Damaged(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2503, LogLevel.Warning, "could not verify the copy of {Cid}: {Reason}")]
    public static partial void NotVerified(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2510, LogLevel.Warning, "deleting {Count} removed copies by a majority, although members have not answered: {Peers}")]
    public static partial void DeletingByMajority(ILogger logger, int count, string peers);

    [LoggerMessage(2519, LogLevel.Debug, "could not ask whether the trusted peers list the awaited updates: {Reason}")]
    public static partial void UpdatesNotChecked(ILogger logger, string reason);

    [LoggerMessage(2601, LogLevel.Information, "the copy of {Cid} is whole again")]
    public static partial void Healed(ILogger logger, Cid cid);
}
