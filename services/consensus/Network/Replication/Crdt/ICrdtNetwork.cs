using Cluster.Consensus.Replication;
using Crdt;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Network functions that the replicated set uses.</summary>
public interface ICrdtNetwork
{
    /// <summary>The kinds of operations that other peers understand; null if all run in this process.</summary>
    PeerCapabilities? Capabilities => null;

    /// <summary>Whether other peers are connected, or have a known address.</summary>
    bool KnowsPeers => false;

    /// <summary>Requests the heads of trusted peers and passes them to the replica.</summary>
    /// <returns>The broadcast of each peer that has responded; null if there is no peer that could be asked.</returns>
    Task<IReadOnlyList<byte[]>?> RequestHeadsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<byte[]>?>(null);

    /// <summary>Broadcasts heads on the cluster's topic. Does not block.</summary>
    /// <param name="message">The encoded broadcast.</param>
    void Announce(ReadOnlyMemory<byte> message);

    /// <summary>Fetches a DAG node from connected peers; retries until it is cancelled.</summary>
    /// <param name="block">The node.</param>
    /// <param name="announcedBy">The peer that announced it, which is asked first, or null.</param>
    /// <param name="cancellationToken">Cancels the fetch.</param>
    Task<ReadOnlyMemory<byte>> FetchAsync(Cid block, PeerId? announcedBy, CancellationToken cancellationToken);

    /// <summary>Prepares a stream of nodes and their ancestors. Does not block.</summary>
    /// <param name="blocks">The first nodes.</param>
    /// <param name="announcedBy">The peer that announced them, which is preferred, or null.</param>
    /// <returns>Null if no connected peer supports it: <see cref="FetchAsync"/> fetches them one by one.</returns>
    IAncestorReader? ReadAncestors(IReadOnlyCollection<BlockId> blocks, PeerId? announcedBy) => null;

    /// <summary>Reports stored nodes, so that peers waiting for them receive them. Does not block.</summary>
    void Stored(IReadOnlyCollection<BlockId> blocks)
    {
    }
}
