using Ipld;

namespace Cluster.Consensus.Undo;

internal static partial class UndoLog
{
    [LoggerMessage(3100, LogLevel.Information, "restored the removed pin {Cid}")]
    public static partial void Restored(ILogger logger, Cid cid);

    [LoggerMessage(3101, LogLevel.Information, "received a request to purge {Cid}")]
    public static partial void Purging(ILogger logger, Cid cid);
}
