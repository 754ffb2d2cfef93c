using Cluster.Consensus.Clients;
using Ipld;

namespace Cluster.Consensus.Status;

/// <summary>Reads cluster DAGs from the local daemon.</summary>
public sealed class ClusterDagReader(IIpfsConnector daemon) : IClusterDagReader
{
    /// <inheritdoc/>
    public async Task<IReadOnlyList<Cid>> ReadLinksAsync(Cid clusterDag, CancellationToken cancellationToken)
    {
        try
        {
            var block = await daemon.GetBlockAsync(clusterDag, cancellationToken);
            return DagCbor.Links(block.Span);
        }
        catch (Exception e) when (e is ClusterException or FormatException)
        {
            throw new ClusterException(ClusterErrorKind.Internal, $"error reading clusterDAG block from ipfs: {e.Message}", e);
        }
    }
}
