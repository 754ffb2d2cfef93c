using Ipld;

namespace Cluster.Consensus.Undo;

internal static partial class UndoLog
{
    [LoggerMessage(3100, LogLevel.Information, "put the removed pin {Cid} back into the pinset")]
    public static partial void Restored(ILogger logger, Cid cid);

    [LoggerMessage(3101, LogLevel.Information, "received a request to purge {Cid}")]
    public static partial void Purging(ILogger logger, Cid cid);
}
