using Cluster.Connector.BlockStores;
using Cluster.Connector.Reading;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>StoredBlockService</c>.</summary>
public sealed class StoredBlockApiService(
    StoredBlockReader reader, PathReader paths, StoreInspector store, ExportInspector exports, KuboClient kubo, IBlockStore blocks,
    TimeProvider timeProvider, IHostApplicationLifetime application)
    : StoredBlockService.StoredBlockServiceBase
{
    /// <inheritdoc/>
    public override Task ReadStoredBlocks(
        StoredBlocksRequest request, IServerStreamWriter<StoredBlocks> responseStream, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
        {
            if (request.Cids.Count > BackupLimits.MaxItems)
                throw GrpcErrors.BadArgument($"a call reads at most {BackupLimits.MaxItems} blocks");
            return await WatchedReads.RunAsync(
                kubo,
                watch => reader.ReadAsync(request, message => watch.SendAsync(responseStream, message), watch.Token),
                timeProvider,
                ended);
        });

    /// <inheritdoc/>
    public override Task<ReadPathsResponse> ReadPaths(ReadPathsRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, ended => paths.ReadAsync(request, ended));

    /// <inheritdoc/>
    public override Task<DescribeStoreResponse> DescribeStore(DescribeStoreRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
        {
            var description = await store.DescribeAsync(ended);
            return request.HasExportRoot
                ? new(description) { ExportSafety = await InspectExportAsync(request.ExportRoot.ToOptionalCid(), ended) }
                : description;
        });

    /// <inheritdoc/>
    public override Task<DescribeBlockAccessResponse> DescribeBlockAccess(DescribeBlockAccessRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, ended => blocks.DescribeAsync(ended).AsTask());

    private async Task<ExportSafety> InspectExportAsync(Cid root, CancellationToken cancellationToken) =>
        await kubo.ExportsSafelyAsync(cancellationToken) ? ExportSafety.Safe
        : root.IsDefined ? await exports.InspectAsync(root, cancellationToken)
        : ExportSafety.Unknown;
}
