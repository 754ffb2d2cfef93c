using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Reading;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>BlockListService</c>.</summary>
public sealed class BlockListApiService(KuboClient kubo, IBlockStore store, BlockTable table, IHostApplicationLifetime application)
    : BlockListService.BlockListServiceBase
{
    /// <inheritdoc/>
    public override Task ListBlocks(BlockListRequest request, IServerStreamWriter<BlockList> responseStream, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
        {
            using var lister = new BlockLister(kubo, store, table);
            await foreach (var page in lister.ListAsync(request.Root.ToCid(), request.LinksOnlyLeaves, ended))
            {
                var listed = page.Where(cid => !request.OnlySound || table.FindRow(cid)?.Own is not null);
                await responseStream.WriteAsync(new() { Cids = { listed.Select(static cid => cid.ToByteString()) } }, ended);
            }

            return true;
        });

    /// <inheritdoc/>
    public override Task<BlockDescriptions> DescribeBlocks(BlockList request, ServerCallContext context) => GrpcErrors.MapAsync(
        context,
        application,
        ended => new BlockDescriber(kubo, table).DescribeAsync(request.Cids.Select(static cid => cid.ToCid()), ended));
}
