using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Acknowledges an upload once its holders have hashed it, and removes what it has kept until then. Thread-safe.</summary>
internal sealed class UploadConfirmer(
    IConsensus consensus, UploadStore uploads, ICopyCensus census, ICopyProver prover, ClusterOptions options, TimeProvider timeProvider)
{
    /// <exception cref="ClusterException">Too few holders have a sound copy.</exception>
    public async Task<V1.ConfirmUploadResponse> ConfirmAsync(
        PinScope scope, V1.ConfirmUploadRequest request, CancellationToken cancellationToken)
    {
        await consensus.SynchronizeAsync(cancellationToken);
        var root = request.Root.ToCid();
        var draining = consensus.State.Jobs.GetDraining(timeProvider);
        var rule = new ProofRule(Math.Max(1, request.MinCopies), request.HasAllBlocks, new TrustPolicy(consensus, options).CountsCopiesOf)
        {
            Receivers = [.. request.Receivers.Select(IdentifierMapper.ToPeerId).Except(draining)],
            Candidates = [.. request.Candidates.Select(IdentifierMapper.ToPeerId).Except(draining)],
        };
        var pieces = uploads.Find(scope, request.Upload, root).ContentPieces.Select(static piece => piece.Cid.ToByteString());
        var hashed = request.Run is null ? null : new V1.RunSources { Run = request.Run, Base = request.Base, Pieces = { pieces } };
        var proof = new UploadProof(root, rule, census, prover, timeProvider) { Sources = hashed, Draining = draining };
        var error = await proof.WaitAsync(cancellationToken);

        var upload = uploads.Find(scope, request.Upload, root);

        // A resumable upload may still have to change its folder. Its head stays, and names the root in place of the pieces.
        if (error is null && upload.Head is { } head)
            await uploads.NoteAsync(scope, head, ResumableNotes.WriteRoot(root), cancellationToken);
        await uploads.RemoveAsync(scope, upload with { Pieces = error is null ? [.. upload.ContentPieces] : [] }, cancellationToken);
        if (error is null)
            return new() { HasSecondCopy = proof.HasSecondCopy };
        var sources = upload.ContentPieces.Select(static piece => piece.Cid).Append(request.Base.ToOptionalCid());
        await StartChecksAsync(sources.Where(source => source.IsDefined && source != root), cancellationToken);
        throw error;
    }

    /// <summary>Has the base and the pieces of a failed upload hashed, so that the next attempt does not build on a damaged one.</summary>
    private async Task StartChecksAsync(IEnumerable<Cid> sources, CancellationToken cancellationToken)
    {
        var counted = await census.CountAsync(sources, cancellationToken);
        await Task.WhenAll(counted.Values.SelectMany(
            static source => source.Copies.Where(static copy => copy.State == CopyState.Good),
            (source, copy) => prover.CheckAsync(copy, source.Pin.Cid, sources: null, earlier: null, cancellationToken)));
    }
}
