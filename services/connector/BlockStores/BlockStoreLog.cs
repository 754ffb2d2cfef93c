using Ipld;

namespace Cluster.Connector.BlockStores;

internal static partial class BlockStoreLog
{
    [LoggerMessage(2681, LogLevel.Debug, "could not export many blocks at once, reading the rest one by one: {Reason}")]
    public static partial void NotExported(ILogger logger, string reason);

    [LoggerMessage(2685, LogLevel.Warning, "block {Cid} was damaged on the disk, and has been rewritten from memory; check the disk")]
    public static partial void Rewritten(ILogger logger, Cid cid);

    [LoggerMessage(2686, LogLevel.Warning, "block {Cid} is damaged on the disk, and could not be rewritten from memory: {Reason}")]
    public static partial void NotRewritten(ILogger logger, Cid cid, string reason);
}
