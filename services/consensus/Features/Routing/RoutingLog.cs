using Libp2p;

namespace Cluster.Consensus.Routing;

/// <summary>Log messages of content routing, in the facility <c>cluster</c>. Event ids 8800 to 8899.</summary>
internal static partial class RoutingLog
{
    [LoggerMessage(8800, LogLevel.Debug, "routing uses the last ping of {Peer}, which did not describe its IPFS daemon: {Reason}")]
    internal static partial void DaemonUnknown(ILogger logger, PeerId peer, string reason);
}
