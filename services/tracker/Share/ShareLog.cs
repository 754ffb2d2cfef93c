using Ipld;

namespace Cluster.Tracker.Share;

internal static partial class ShareLog
{
    [LoggerMessage(EventId = 8810, Level = LogLevel.Warning, Message = "could not use the cache {Path}, going on without it: {Reason}")]
    public static partial void CacheFailed(ILogger logger, string path, string reason);

    [LoggerMessage(EventId = 8811, Level = LogLevel.Warning, Message = "could not update the volunteer's share, retrying: {Reason}")]
    public static partial void StepFailed(ILogger logger, string reason);

    [LoggerMessage(EventId = 8812, Level = LogLevel.Debug, Message = "could not read the size of {Cid}, retrying later: {Reason}")]
    public static partial void SizeUnknown(ILogger logger, Cid cid, string reason);

    [LoggerMessage(EventId = 8813, Level = LogLevel.Warning, Message = "skipping {Cid}, which is larger than the {Bytes} bytes it states")]
    public static partial void SizeFalse(ILogger logger, Cid cid, long bytes);
}
