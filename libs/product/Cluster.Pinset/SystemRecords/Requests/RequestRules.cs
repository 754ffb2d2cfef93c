using Cluster.Model.PinningService;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The rules that depend on the purpose of a request. No I/O.</summary>
public static class RequestRules
{
    /// <summary>Returns the purpose of a request, which its parent states in a form that older peers keep.</summary>
    public static RequestPurpose GetPurpose(this PinningRequest request) => request switch
    {
        { IsHidden: false } => new RequestPurpose.Pin(),
        { Upload.IsDefined: true } => new RequestPurpose.UploadBase(new(request.Upload)),
        _ when UploadPiece.IsPiece(request) => new RequestPurpose.UploadPiece(new(request.Parent)),
        _ when PinningRequestId.IsEntry(request.Parent.Bytes) => new RequestPurpose.Replaced(),
        _ when SiteRecordCodec.IsSite(request.Parent) => new RequestPurpose.SiteVersion(),
        _ => new RequestPurpose.Shard(),
    };

    /// <summary>Returns whether the request makes its CID content, whose copies are counted, repaired and drained.</summary>
    public static bool KeepsContent(this PinningRequest request) => request.GetPurpose() switch
    {
        RequestPurpose.Pin or RequestPurpose.Shard or RequestPurpose.SiteVersion or RequestPurpose.Replaced => true,
        RequestPurpose.UploadBase => true,
        RequestPurpose.UploadPiece => false,
    };

    /// <summary>Returns whether the history keeps the request after its removal, for <c>pin restore</c>.</summary>
    public static bool IsRestorable(this PinningRequest request) => request.GetPurpose() switch
    {
        RequestPurpose.Pin or RequestPurpose.Shard => true,
        RequestPurpose.SiteVersion or RequestPurpose.Replaced or RequestPurpose.UploadPiece or RequestPurpose.UploadBase => false,
    };

    /// <summary>Returns whether the request counts against its owner's limit of versions that wait for a successor.</summary>
    public static bool AwaitsSuccessor(this PinningRequest request) => request.GetPurpose() switch
    {
        RequestPurpose.Replaced or RequestPurpose.UploadBase => true,
        RequestPurpose.Pin or RequestPurpose.Shard or RequestPurpose.SiteVersion or RequestPurpose.UploadPiece => false,
    };

    /// <summary>Returns the key of the unfinished upload with which the request ends; null if it belongs to none.</summary>
    public static UploadKey? GetUpload(this PinningRequest request) => request.GetPurpose() switch
    {
        RequestPurpose.UploadPiece piece => piece.Upload,
        RequestPurpose.UploadBase uploadBase => uploadBase.Upload,
        RequestPurpose.Pin or RequestPurpose.Shard or RequestPurpose.SiteVersion or RequestPurpose.Replaced => null,
    };
}
