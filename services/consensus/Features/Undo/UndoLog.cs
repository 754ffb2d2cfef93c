using Ipld;

namespace Cluster.Consensus.Undo;

internal static partial class UndoLog
{
    [LoggerMessage(3100, LogLevel.Information, "restored the removed pin {Cid}")]
    public static partial void Restored(ILogger logger, Cid cid);

    [LoggerMessage(3101, LogLevel.Information, "received a request to purge {Cid}")]
    public static partial void Purging(ILogger logger, Cid cid);

    [LoggerMessage(3102, LogLevel.Warning, "could not delete old records of removed pins: {Reason}")]
    public static partial void TrimFailed(ILogger logger, string reason);
}
