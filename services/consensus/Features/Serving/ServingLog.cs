using Ipld;
using Libp2p;

namespace Cluster.Consensus.Serving;

internal static partial class ServingLog
{
    [LoggerMessage(4700, LogLevel.Debug, "could not ask the other peers for new pins: {Reason}")]
    public static partial void NotCaughtUp(ILogger logger, string reason);

    [LoggerMessage(4701, LogLevel.Debug, "could not read the block {Cid} from {Peer}: {Reason}")]
    public static partial void BlockNotRead(ILogger logger, Cid cid, PeerId peer, string reason);
}
