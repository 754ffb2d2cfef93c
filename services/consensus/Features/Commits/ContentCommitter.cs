using Cluster.Consensus.Backup;
using Cluster.Consensus.Deltas;
using Cluster.Consensus.Folders;
using Cluster.Consensus.Pinning;
using Purpose = Cluster.Contracts.V1.CommitRequest.PurposeOneofCase;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Commits;

/// <summary>Commits an upload of any kind, and says whether its sender has to wait for copies. Thread-safe.</summary>
internal sealed class ContentCommitter(
    PinOperations pins, Substitutes substitutes, UploadConfirmer confirmer, DeltaCommitter deltas, UploadStore uploads,
    ResumableStore resumables, VersionStager stager, ContentRestorer restorer, ClusterOptions options)
{
    /// <exception cref="ClusterException">The write is rejected.</exception>
    public async Task<V1.CommitResponse> CommitAsync(PinScope scope, V1.CommitRequest request, CancellationToken cancellationToken)
    {
        var upload = Read(request);
        if (upload.Promise is { } promise && !await TryPlaceAsync(scope, upload, promise, cancellationToken))
            return new() { UnreachableCopies = promise.Required };
        var response = await WriteAsync(scope, upload, cancellationToken);
        confirmer.Review(upload, response);
        return response;
    }

    /// <summary>Returns a plain upload with one root and enough receivers, whose pin can join a batch of writes; otherwise null.</summary>
    public SentUpload? FindBatchable(V1.CommitRequest request) =>
        request is { PurposeCase: Purpose.None, FurtherRoots.Count: 0 } && Read(request) is var upload
        && upload.Promise?.DecideAfterUpload(upload.Receivers.Count()) == AddStep.Commit
            ? upload
            : null;

    /// <summary>Plans the pin of a plain upload with one root.</summary>
    public ValueTask<PlannedWrite> PlanAsync(PinScope scope, V1.CommitRequest request, CancellationToken cancellationToken) =>
        pins.PlanPinAsync(scope, DeltaCommitter.ReadPin(request.Pin), request.Size, cancellationToken);

    /// <summary>Returns the response for an upload whose planned pin has been committed.</summary>
    public V1.CommitResponse Respond(SentUpload upload, V1.Pin shown)
    {
        var response = new V1.CommitResponse { Pin = shown };
        confirmer.Review(upload, response);
        return response;
    }

    private SentUpload Read(V1.CommitRequest request) => new(request, options.Replicas.AddRequiresMinimum);

    private async Task<bool> TryPlaceAsync(PinScope scope, SentUpload upload, CopyPromise promise, CancellationToken cancellationToken) =>
        promise.DecideAfterUpload(upload.Receivers.Count()) switch
        {
            AddStep.Commit => true,
            AddStep.Substitute =>
                await substitutes.TryAllocateAsync(scope, upload.Pins, upload.Request.Delivery, promise, cancellationToken),
            _ => false,
        };

    private async Task<V1.CommitResponse> WriteAsync(PinScope scope, SentUpload upload, CancellationToken cancellationToken)
    {
        var request = upload.Request;
        switch (request)
        {
            case { Delta: { } delta }:
                var root = await deltas.CommitAsync(scope, new(delta) { Pin = request.Pin, Size = request.Size }, cancellationToken);
                return new() { Pin = root.ToMessage() };
            case { Piece: { } piece }:
                await AddPieceAsync(scope, piece, DeltaCommitter.ReadPin(request.Pin), request.Size, cancellationToken);
                return new();
            case { Version: { } version }:
                var staging = new V1.StageVersionRequest(version) { Allocations = { request.Pin.Allocations }, Size = request.Size };
                return new() { IsStaged = await stager.StageAsync(scope, staging, cancellationToken) };
            case { Restore: { } restore }:
                var claims = new V1.CommitRestoreRequest(restore) { Allocations = { request.Pin.Allocations }, Size = request.Size };
                return new() { Restored = await restorer.CommitAsync(scope, claims, cancellationToken) };
            case { FurtherRoots.Count: > 0 }:
                var sizes = request.FurtherRoots.Select(static further => further.Size).Prepend(request.Size);
                var roots = upload.Pins.Select(DeltaCommitter.ReadPin).Zip(sizes);
                return new() { Existing = { await pins.PinRootsAsync(scope, [.. roots], cancellationToken) } };
            default:
                var write = await PlanAsync(scope, request, cancellationToken);
                await pins.WriteAsync(scope, write, cancellationToken);
                return new() { Pin = write.ToMessage() };
        }
    }

    private Task AddPieceAsync(
        PinScope scope, V1.CommitPieceRequest piece, Model.Pin pin, long size, CancellationToken cancellationToken) =>
        piece switch
        {
            { Terms: { } terms } => resumables.BeginAsync(scope, piece.Upload, pin, size, terms, cancellationToken),
            { Span: { } span } => resumables.AddPieceAsync(scope, piece.Upload, pin, size, span, cancellationToken),
            _ => uploads.AddPieceAsync(scope, piece.Upload, pin, size, cancellationToken),
        };
}
