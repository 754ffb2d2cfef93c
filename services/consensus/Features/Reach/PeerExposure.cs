using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Reach;

/// <summary>A peer's report on its IPFS daemon.</summary>
/// <param name="Peer">The peer.</param>
/// <param name="Exposure">The report; null if there is none.</param>
internal sealed record PeerExposure(PeerId Peer, V1.Exposure? Exposure)
{
    /// <summary>The reason why the peer gave no response; null if it gave one.</summary>
    public PeerFailure? Failure { get; init; }

    /// <summary>The error of the peer or of its IPFS daemon.</summary>
    public string Error { get; init; } = string.Empty;
}
