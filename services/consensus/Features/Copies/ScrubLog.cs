using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

internal static partial class ScrubLog
{
    [LoggerMessage(2630, LogLevel.Debug, "could not read block {Cid} from {Peer}: {Reason}")]
    public static partial void BlockNotRead(ILogger logger, Cid cid, PeerId peer, string reason);

    [LoggerMessage(2680, LogLevel.Debug, "could not have {Peer} scrub {Cid}: {Reason}")]
    public static partial void DamageNotReported(ILogger logger, PeerId peer, Cid cid, string reason);

    [LoggerMessage(2631, LogLevel.Warning, "could not connect the IPFS daemon to those of the other peers: {Reason}")]
    public static partial void SwarmNotConnected(ILogger logger, string reason);
}
