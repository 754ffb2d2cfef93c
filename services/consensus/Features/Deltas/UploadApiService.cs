using Cluster.Consensus.Serving;
using Cluster.Contracts.Api.V1;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Cluster.Consensus.Deltas;

/// <summary>The methods of <c>ipfscluster.api.v1.UploadService</c> that the gateway relays.</summary>
internal sealed class UploadApiService(UploadStore uploads, SharedCatchUp catchUp) : UploadService.UploadServiceBase
{
    private const int PageSize = 1000;

    public override async Task<ListUploadsResponse> ListUploads(ListUploadsRequest request, ServerCallContext context)
    {
        await catchUp.WaitAsync(context.CancellationToken);
        var rest = uploads.ListReachable(context.GetScope()).Where(static upload => !upload.IsReceipt).Select(ToMessage)
            .Where(upload => string.CompareOrdinal(upload.Id, request.PageToken) > 0)
            .OrderBy(static upload => upload.Id, StringComparer.Ordinal).ToList();
        return new() { Uploads = { rest.Take(PageSize) }, NextPageToken = rest.Count > PageSize ? rest[PageSize - 1].Id : string.Empty };
    }

    public override async Task<PendingUpload> DiscardUpload(DiscardUploadRequest request, ServerCallContext context)
    {
        await catchUp.WaitAsync(context.CancellationToken);
        var upload = uploads.ListReachable(context.GetScope()).Find(each => each.Key.Id == request.Id)
            ?? throw new ClusterException(ClusterErrorKind.NotFound, "there is no unfinished upload with this ID: see 'uploads ls'");
        await uploads.RemoveAsync(context.GetScope(), upload, context.CancellationToken);
        return ToMessage(upload);
    }

    public override async Task<DiscardPiecesResponse> DiscardPieces(DiscardPiecesRequest request, ServerCallContext context)
    {
        await catchUp.WaitAsync(context.CancellationToken);
        var discarded = await uploads.DiscardAsync(context.GetScope(), request.Upload, context.CancellationToken);
        return new() { PieceCount = discarded.Count, SizeBytes = discarded.Sum(UploadPiece.GetSize) };
    }

    private static PendingUpload ToMessage(UnfinishedUpload upload) => new()
    {
        Id = upload.Key.Id,
        Owner = upload.Sender.Name,
        PieceCount = upload.ContentPieces.Count(),
        SizeBytes = upload.Bytes,
        Base = upload.Bases is [.., var last] ? last.Cid.ToString() : string.Empty,
        UpdateTime = upload.Parts.Max(static part => part.Id.Created.ToDateTimeOffset()).ToTimestamp(),
    };
}
