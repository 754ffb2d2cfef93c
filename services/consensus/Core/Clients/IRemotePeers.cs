using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Clients;

/// <summary>The other peers of the cluster, as far as they can be reached.</summary>
public interface IRemotePeers
{
    /// <summary>Addresses known of a peer, with <c>/p2p/</c>.</summary>
    IReadOnlyList<Multiaddr> AddressesOf(PeerId peer);

    /// <summary>Returns the remote address of a direct connection to a peer; null if there is none.</summary>
    Multiaddr? FindConnectedAddress(PeerId peer) => null;

    /// <summary>Returns the description of a peer.</summary>
    ValueTask<V1.PeerInfo> IdAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Returns the description of a joining peer, requested over its existing connection.</summary>
    ValueTask<V1.PeerInfo> CallBackAsync(PeerId joining, CancellationToken cancellationToken);

    /// <summary>Asks a peer to add this one to its cluster; returns this peer's description as seen by the other, with addresses of members.</summary>
    ValueTask<V1.PeerInfo> JoinAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Asks a peer to remove another one from the peerset and to repin from it.</summary>
    Task RemoveAsync(PeerId peer, PeerId removed, CancellationToken cancellationToken);

    /// <summary>The members as a peer sees them, each as it described itself to that peer.</summary>
    IAsyncEnumerable<V1.PeerInfo> MembersOfAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>The tracker of a peer.</summary>
    IPinTracker TrackerOf(PeerId peer);

    /// <summary>Returns a client for the IPFS daemon of a peer.</summary>
    IIpfsConnector DaemonOf(PeerId peer);
}
