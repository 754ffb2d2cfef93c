using Ipld;

namespace Cluster.Consensus.Clients;

/// <summary>Reads the links of a cluster DAG's root block: the shards.</summary>
public interface IClusterDagReader
{
    /// <summary>Returns the links of a cluster DAG.</summary>
    /// <exception cref="ClusterException">The IPFS daemon does not have the block, or it is not a cluster DAG.</exception>
    Task<IReadOnlyList<Cid>> ReadLinksAsync(Cid clusterDag, CancellationToken cancellationToken);
}
