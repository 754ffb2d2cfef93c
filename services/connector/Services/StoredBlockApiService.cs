using Cluster.Connector.Reading;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>StoredBlockService</c>.</summary>
public sealed class StoredBlockApiService(StoredBlockReader reader, IHostApplicationLifetime application)
    : StoredBlockService.StoredBlockServiceBase
{
    /// <inheritdoc/>
    public override Task ReadStoredBlocks(
        StoredBlocksRequest request, IServerStreamWriter<StoredBlocks> responseStream, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
        {
            if (request.Cids.Count > BackupLimits.MaxItems)
                throw GrpcErrors.BadArgument($"a call reads at most {BackupLimits.MaxItems} blocks");
            var cids = request.Cids.Select(static cid => cid.ToCid()).ToArray();
            await reader.ReadAsync(cids, request.Fetch, message => responseStream.WriteAsync(message, ended), ended);
            return true;
        });
}
