using Microsoft.Extensions.Logging;

namespace Libp2p.Kademlia;

/// <summary>Log messages of the DHT. Event ids are stable; 2300 to 2399 are reserved for it.</summary>
internal sealed partial class KademliaLog(ILogger logger)
{
    [LoggerMessage(2300, LogLevel.Debug, "Added {Peer} to the routing table.")]
    public partial void PeerAdded(PeerId peer);

    [LoggerMessage(2301, LogLevel.Debug, "Removed {Peer} from the routing table: {Reason}")]
    public partial void PeerRemoved(PeerId peer, string reason);

    [LoggerMessage(2302, LogLevel.Warning, "Rejected a DHT request from {Peer} and reset the stream: {Reason}")]
    public partial void Refused(PeerId peer, string reason);

    [LoggerMessage(2303, LogLevel.Debug, "The refresh of the routing table failed: {Reason}")]
    public partial void RefreshFailed(string reason);
}
