using Cluster.Consensus.Pinning;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Keeps the uploads whose pieces the peer builds, and decides which offset their clients are told. Thread-safe.</summary>
internal sealed class ResumableStore(
    PinStore state, UploadStore uploads, PieceAvailability availability, SharedCatchUp catchUp, TimeProvider timeProvider)
{
    /// <summary>Each takes a piece even without a byte, and the visitors of an upload URL must leave pieces for its owner.</summary>
    public const int MaxOpenUploads = 1000;

    /// <summary>The finished uploads of a sender whose results can still be asked for.</summary>
    public const int MaxReceipts = 100;

    /// <summary>Adds the opening piece of a new upload.</summary>
    /// <exception cref="ClusterException">The sender has too many uploads, or no room.</exception>
    public async Task BeginAsync(
        PinScope scope, string upload, Pin opening, long size, V1.ResumableTerms terms, CancellationToken cancellationToken)
    {
        if (uploads.ListOwn(scope).Count(static each => each is { Opening: not null, IsReceipt: false }) >= MaxOpenUploads)
            throw DeltaErrors.NeedsFullUpload($"{MaxOpenUploads} resumable uploads are unfinished, which 'uploads ls' shows");
        await uploads.AddPieceAsync(scope, upload, opening, size, Metadata.From([ResumableNotes.Write(terms)]), cancellationToken);
    }

    /// <summary>Adds a piece, and removes those that it replaces. A longer branch of another request stays.</summary>
    /// <exception cref="ClusterException">The upload has ended, or the piece before this one is gone.</exception>
    public async Task AddPieceAsync(
        PinScope scope, string upload, Pin piece, long size, V1.FileSpan span, CancellationToken cancellationToken)
    {
        var before = Find(scope, upload);
        var previous = SpanChain.FindEndingWith(ListSpans(before), span.Previous).LastOrDefault();
        if (!SpanChain.Continues(span, previous) || ResumableNotes.ReadResult(before.Opening!) is not null)
        {
            const string Text = "another request has continued the upload, or an earlier piece is gone: ask for the offset";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, ErrorCause.OffsetMismatch, Text);
        }

        await uploads.AddPieceAsync(scope, upload, piece, size, Metadata.From([ResumableNotes.Write(span)]), cancellationToken);
        var after = Read(scope, upload);
        var spans = ListSpans(after);
        List<V1.FileSpan> kept = [.. SpanChain.FindEndingWith(spans, span.Piece), .. SpanChain.FindLongest(spans)];
        await PruneAsync(scope, after, kept, cancellationToken);
    }

    /// <exception cref="ClusterException">There is no such upload, or the holders of a piece are away.</exception>
    public async Task<V1.ResumableState> GetAsync(PinScope scope, V1.GetResumableRequest request, CancellationToken cancellationToken)
    {
        // Behind a load balancer, another peer may have accepted the last piece a moment ago.
        await catchUp.WaitAsync(cancellationToken);
        var upload = Find(scope, request.Upload);
        var opening = upload.Opening!;
        var terms = ResumableNotes.ReadTerms(opening) ?? throw CreateNotFoundError();
        var found = new V1.ResumableState
        {
            Terms = terms,
            Expires = (UploadPiece.GetExpiry(opening) - UploadStore.MinRemainingLife).ToMessage(),
            Peers = { state.Find(opening.Cid)?.Allocations?.Select(static peer => peer.ToByteString()) ?? [] },
        };

        // A client takes the full offset for success, also one that sends the same file again after its pin was removed.
        if (ResumableNotes.ReadResult(opening) is { } result)
        {
            return await IsKeptAsync(scope, (result.Folder.IsEmpty ? result.Cid : result.Folder).ToCid(), cancellationToken)
                ? new(found) { Offset = terms.Size, Result = result }
                : throw CreateNotFoundError();
        }

        // Until the upload is finished its last byte counts as missing, so the request that repeats it can finish the upload.
        var maxOffset = Math.Max(0, terms.Size - 1);
        if (ResumableNotes.ReadRoot(opening) is var root && await IsKeptAsync(scope, root, cancellationToken))
            return new(found) { Offset = maxOffset, Root = root.ToByteString() };

        var chain = await FindChainAsync(ListSpans(upload), cancellationToken);
        found.Spans.Add(chain);
        found.Offset = Math.Min(chain.LastOrDefault()?.End ?? 0, maxOffset);
        if (request.HasWriteOffset && request.WriteOffset == found.Offset)
            await PruneAsync(scope, upload, chain, cancellationToken);
        return found;
    }

    /// <summary>
    /// Turns the opening piece into a receipt, and removes the oldest receipts. An upload that was discarded meanwhile stays so.
    /// </summary>
    public async Task FinishAsync(PinScope scope, string upload, V1.ResumableResult result, CancellationToken cancellationToken)
    {
        var finished = Read(scope, upload);
        if (finished.Opening is not { } opening)
            return;
        result.Finished = timeProvider.GetUtcNow().ToMessage();
        await uploads.NoteAsync(scope, opening, ResumableNotes.Write(result), cancellationToken);
        await PruneAsync(scope, finished, [], cancellationToken);
        var receipts = uploads.ListOwn(scope).Where(each => each.IsReceipt && each.Key != finished.Key)
            .OrderByDescending(static each => ResumableNotes.ReadResult(each.Pieces[0])?.Finished.ToDateTimeOffset());
        foreach (var old in receipts.Skip(MaxReceipts - 1))
            await uploads.RemoveAsync(scope, old, cancellationToken);
    }

    /// <exception cref="ClusterException">There is no such upload.</exception>
    public async Task DiscardAsync(PinScope scope, string upload, CancellationToken cancellationToken)
    {
        await catchUp.WaitAsync(cancellationToken);
        await uploads.RemoveAsync(scope, Find(scope, upload), cancellationToken);
    }

    private static ClusterException CreateNotFoundError() => new(
        ClusterErrorKind.NotFound,
        ErrorCause.UploadNotFound,
        "you have no resumable upload with this ID: it has expired or was discarded, or its result was unpinned. Begin a new one");

    private static List<V1.FileSpan> ListSpans(UnfinishedUpload upload) =>
        [.. upload.ContentPieces.Select(ResumableNotes.ReadSpan).OfType<V1.FileSpan>()];

    private async Task<List<V1.FileSpan>> FindChainAsync(List<V1.FileSpan> spans, CancellationToken cancellationToken)
    {
        var (lost, away) = await availability.CheckAsync(spans.ConvertAll(static span => span.Piece.ToCid()), cancellationToken);
        var chain = SpanChain.FindLongest(spans.FindAll(span => !lost.Contains(span.Piece.ToCid())));
        if (!chain.Exists(span => away.Contains(span.Piece.ToCid())))
            return chain;
        var text = "the peers that have a part of this upload, or their IPFS daemons, are offline: try again. If they stay away for "
            + $"{PieceAvailability.Patience.TotalMinutes} minutes, the upload continues before that part";
        throw new ClusterException(ClusterErrorKind.Unavailable, ErrorCause.NoCopyAvailable, text);
    }

    private Task PruneAsync(PinScope scope, UnfinishedUpload upload, List<V1.FileSpan> kept, CancellationToken cancellationToken)
    {
        var needed = kept.Select(static span => span.Piece.ToCid()).ToHashSet();
        var rest = upload.ContentPieces.Where(piece => !needed.Contains(piece.Cid));
        return uploads.RemoveAsync(scope, upload with { Pieces = [.. rest], Bases = [] }, cancellationToken);
    }

    private UnfinishedUpload Find(PinScope scope, string upload) =>
        Read(scope, upload) is { Opening: not null } found ? found : throw CreateNotFoundError();

    private UnfinishedUpload Read(PinScope scope, string upload)
    {
        using var snapshot = state.CreateSnapshot();
        return uploads.GetUsable(snapshot, scope, upload);
    }

    /// <summary>A record is not enough, because the root may have been unpinned and then pinned by its CID, without its content.</summary>
    private async Task<bool> IsKeptAsync(PinScope scope, Cid root, CancellationToken cancellationToken)
    {
        using (var snapshot = state.CreateSnapshot())
        {
            if (!BaseRule.IsWhole(BaseRule.Find(snapshot, scope, root)))
                return false;
        }

        return await availability.HasCopyAsync(root, cancellationToken) ?? throw new ClusterException(
            ClusterErrorKind.Unavailable, ErrorCause.NoCopyAvailable, "the peers that have this upload are offline: try again");
    }
}
