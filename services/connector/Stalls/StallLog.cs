using Ipld;
using Libp2p;

namespace Cluster.Connector.Stalls;

internal static partial class StallLog
{
    [LoggerMessage(3110, LogLevel.Information, "reconnected the IPFS daemon to {Node}, because a fetch from there had stalled")]
    public static partial void Reconnected(ILogger logger, PeerId node);

    [LoggerMessage(3111, LogLevel.Warning, "could not connect the IPFS daemon to {Node}, which has content that it needs. "
        + "Run \"ipfs-cluster-service doctor\" to find the closed port: {Reason}")]
    public static partial void NotReconnected(ILogger logger, PeerId node, string reason);

    [LoggerMessage(3112, LogLevel.Debug, "could not look for a peer that has the missing blocks of {Cid}: {Reason}")]
    public static partial void HolderNotFound(ILogger logger, Cid cid, string reason);

    [LoggerMessage(3113, LogLevel.Warning, "could not copy {Cid} over the cluster's connection: {Reason}")]
    public static partial void NotCopied(ILogger logger, Cid cid, string reason);
}
