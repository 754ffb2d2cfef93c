using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>Shows the features what they need to know about the running network.</summary>
internal sealed class NetworkView(PeeringManager peering) : INetworkView
{
    public IReadOnlyList<Multiaddr> Addresses => peering.Network.Addresses;

    public TimeSpan ClockLead => peering.Metrics.ClockLead;

    public Task<bool> NamesPeers => peering.Peerstore.NamesPeers;

    public IEnumerable<(PeerId Peer, PeerId Relay)> Detours =>
        from peer in peering.Network.Host.ConnectedPeers
        let relay = peering.Network.Host.FindConnection(peer)?.RelayPeer
        where relay is not null
        select (peer, relay.Value);

    public bool HasAnnounced(PeerId peer, StateOperationKind kind)
    {
        var host = peering.Network.Host;
        return peer == host.Id || host.Peerstore.Protocols(peer).Contains(PeerCapabilities.GetProtocol(kind));
    }

    public bool HasAnnounced(PeerId peer, string protocol) => peering.Network.Host.Peerstore.Protocols(peer).Contains(protocol);
}
