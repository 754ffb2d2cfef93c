using Ipld;

namespace Cluster.Connector.Reading;

internal static partial class ReadingLog
{
    [LoggerMessage(2682, LogLevel.Debug, "could not request block {Cid} from other peers, asking the IPFS daemon: {Reason}")]
    public static partial void PeersNotAsked(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2683, LogLevel.Debug, "could not follow a path below {Cid} to its end: {Reason}")]
    public static partial void PathNotRead(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2684, LogLevel.Debug, "could not find out whether Kubo can export {Cid}, so it is read block by block: {Reason}")]
    public static partial void NotInspected(ILogger logger, Cid cid, string reason);
}
