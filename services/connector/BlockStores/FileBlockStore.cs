using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;

namespace Cluster.Connector.BlockStores;

/// <summary>The blocks of the peer's own Kubo, in their files. All that the files cannot answer safely goes to the API.</summary>
internal sealed partial class FileBlockStore(BlockFolder folder, ApiBlockStore api, TimeProvider timeProvider, ILogger logger) : IBlockStore
{
    private readonly BlockFolder _folder = folder;
    private readonly ApiBlockStore _api = api;
    private readonly TimeProvider _timeProvider = timeProvider;
    private readonly ILogger _logger = logger;

    public async ValueTask<DescribeBlockAccessResponse> DescribeAsync(CancellationToken cancellationToken) =>
        new() { ReadingObstacle = Denylists.FindObstacle() ?? "", WritingObstacle = await DescribeWritingAsync(cancellationToken) };
}
