using Cluster.Contracts.V1;

namespace Cluster.Connector.BlockStores;

/// <summary>Gives and takes the blocks of the IPFS daemon, through its API or in its files. Thread-safe.</summary>
public partial interface IBlockStore
{
    /// <summary>Returns which work goes through the API, and why.</summary>
    ValueTask<DescribeBlockAccessResponse> DescribeAsync(CancellationToken cancellationToken);
}
