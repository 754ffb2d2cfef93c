using Cluster.Contracts.V1;
using KuboRpc;

namespace Cluster.Connector.BlockStores;

/// <summary>The blocks of any IPFS daemon, through its API.</summary>
/// <param name="kubo">The IPFS daemon.</param>
/// <param name="reason">Says why the files are not used.</param>
internal sealed partial class ApiBlockStore(KuboClient kubo, string reason) : IBlockStore
{
    private readonly KuboClient _kubo = kubo;

    public ValueTask<DescribeBlockAccessResponse> DescribeAsync(CancellationToken cancellationToken) =>
        new(new DescribeBlockAccessResponse { HashingObstacle = reason, ReadingObstacle = reason, WritingObstacle = reason });
}
