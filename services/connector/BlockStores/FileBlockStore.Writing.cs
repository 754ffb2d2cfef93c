using Cluster.Connector.Writing;
using KuboRpc;

namespace Cluster.Connector.BlockStores;

internal sealed partial class FileBlockStore
{
    /// <summary>The directory for writers and their permit; null if this store only reads.</summary>
    public (BlockFiles Files, IWritingPermit Permit)? Writing { get; init; }

    public async ValueTask<IImportBypass?> OpenWriterAsync(CancellationToken cancellationToken) =>
        Writing is var (files, permit) && await permit.FindObstacleAsync(cancellationToken) is null
            ? new BlockFileWriter(files, permit, _logger)
            : null;

    private async ValueTask<string> DescribeWritingAsync(CancellationToken cancellationToken) =>
        Writing is var (_, permit) ? await permit.FindObstacleAsync(cancellationToken) ?? "" : "this store only reads";
}
