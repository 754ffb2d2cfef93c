using Libp2p;
using Libp2p.Bitswap;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Functions of the replicated set that the network uses.</summary>
public interface ICrdtReplica
{
    /// <summary>The nodes of the DAG that other peers may fetch.</summary>
    IBlockStore Blocks { get; }

    /// <summary>Whether heads of an author are merged.</summary>
    bool IsTrusted(PeerId author);

    /// <summary>Whether the peer is trusted by name, and not because all are (<c>trusted_peers: ["*"]</c>).</summary>
    bool IsTrustedByName(PeerId peer) => IsTrusted(peer);

    /// <summary>Handles announced heads. Does not block; dropped announcements are repeated by their author.</summary>
    /// <param name="author">The signer; the caller has checked that it is trusted.</param>
    /// <param name="message">The encoded broadcast.</param>
    void HeadsAnnounced(PeerId author, ReadOnlyMemory<byte> message);

    /// <summary>Returns the current heads as an encoded broadcast; empty without heads.</summary>
    ReadOnlyMemory<byte> CurrentHeads();
}
