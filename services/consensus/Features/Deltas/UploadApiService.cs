using Cluster.Consensus.Serving;
using Cluster.Contracts.Api.V1;
using Cluster.Model.PinningService;
using Grpc.Core;

namespace Cluster.Consensus.Deltas;

/// <summary>The method of <c>ipfscluster.api.v1.UploadService</c> that the gateway relays.</summary>
internal sealed class UploadApiService(PieceStore pieces, SharedCatchUp catchUp) : UploadService.UploadServiceBase
{
    public override async Task<DiscardPiecesResponse> DiscardPieces(DiscardPiecesRequest request, ServerCallContext context)
    {
        await catchUp.WaitAsync(context.CancellationToken);
        var discarded = await pieces.DiscardAsync(context.GetScope(), request.Upload, context.CancellationToken);
        return new() { PieceCount = discarded.Count, SizeBytes = discarded.Sum(UploadPiece.GetSize) };
    }
}
