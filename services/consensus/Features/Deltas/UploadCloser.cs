using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Contracts;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Removes what an upload has kept until its holders have hashed its root. Thread-safe.</summary>
internal sealed class UploadCloser(UploadStore uploads, ICopyCensus census, ICopyProver prover)
{
    /// <summary>Returns what the holders have been hashing during the run of an upload; null if it has no run.</summary>
    public V1.RunSources? FindHashed(PinScope scope, Cid root, V1.UploadSources sources)
    {
        if (sources.Run is null)
            return null;
        var pieces = uploads.Find(scope, sources.Upload, root).ContentPieces.Select(static piece => piece.Cid.ToByteString());
        return new() { Run = sources.Run, Base = sources.Base, Pieces = { pieces } };
    }

    /// <summary>Releases the base and the pieces of a root that has its copies.</summary>
    public async Task CompleteAsync(PinScope scope, Cid root, V1.UploadSources sources, CancellationToken cancellationToken)
    {
        var upload = uploads.Find(scope, sources.Upload, root);

        // A resumable upload may still have to change its folder. Its opening piece stays, and names the root in place of the pieces.
        if (upload.Opening is { } opening)
            await uploads.NoteAsync(scope, opening, ResumableNotes.WriteRoot(root), cancellationToken);
        await uploads.RemoveAsync(scope, upload with { Pieces = [.. upload.ContentPieces] }, cancellationToken);
    }

    /// <summary>Releases only the base, and has it and the pieces hashed, so that no later attempt builds on a damaged one.</summary>
    public async Task FailAsync(PinScope scope, Cid root, V1.UploadSources sources, CancellationToken cancellationToken)
    {
        var upload = uploads.Find(scope, sources.Upload, root);
        await uploads.RemoveAsync(scope, upload with { Pieces = [] }, cancellationToken);
        var used = upload.ContentPieces.Select(static piece => piece.Cid).Append(sources.Base.ToOptionalCid());
        var counted = await census.CountAsync(used.Where(source => source.IsDefined && source != root), cancellationToken);
        await Task.WhenAll(counted.Values.SelectMany(
            static source => source.Copies.Where(static copy => copy.State == CopyState.Good),
            (source, copy) => prover.CheckAsync(copy, source.Pin.Cid, sources: null, earlier: null, cancellationToken)));
    }
}
