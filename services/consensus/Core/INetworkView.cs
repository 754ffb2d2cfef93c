using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus;

/// <summary>The facts about the libp2p network that the features need. Thread-safe.</summary>
public interface INetworkView
{
    /// <summary>The addresses at which the local peer can be reached now, each with <c>/p2p/</c>.</summary>
    IReadOnlyList<Multiaddr> Addresses { get; }

    /// <summary>The lead of the local clock over the clocks of most other peers.</summary>
    TimeSpan ClockLead { get; }

    /// <summary>Completes during the start with whether the peerstore or the configuration names other peers.</summary>
    Task<bool> NamesPeers { get; }

    /// <summary>The peers that are connected only through a relay, each with that relay.</summary>
    IEnumerable<(PeerId Peer, PeerId Relay)> Detours => [];

    /// <summary>Returns whether a peer has announced that it understands a kind of operation. The local peer understands all.</summary>
    bool HasAnnounced(PeerId peer, StateOperationKind kind);

    /// <summary>Returns whether another peer had a protocol when this process last saw it.</summary>
    bool HasAnnounced(PeerId peer, string protocol);
}
