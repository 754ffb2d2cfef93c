using Libp2p;

namespace Cluster.Consensus.Replication;

/// <summary>Says what the trust in a peer means for the copies that it stores. Thread-safe.</summary>
public readonly struct TrustPolicy(IConsensus consensus, ClusterOptions options)
{
    /// <summary>
    /// Returns whether the peer is believed when it claims a copy. An untrusted peer is believed only in a cluster that is configured to
    /// store all content on such peers.
    /// </summary>
    public bool CountsCopiesOf(PeerId peer) => options.PinOnlyOnUntrustedPeers || consensus.IsTrusted(peer);

    /// <summary>Returns whether the settings permit allocations to the peer.</summary>
    public bool MayReceive(PeerId peer) => options switch
    {
        { PinOnlyOnTrustedPeers: true } => consensus.IsTrusted(peer),
        { PinOnlyOnUntrustedPeers: true } => !consensus.IsTrusted(peer),
        _ => true,
    };
}
