using Cluster.Consensus.Copies;
using Cluster.Consensus.Deltas;
using Cluster.Consensus.Folders;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Commits;

/// <summary>Turns a committed upload into goals for the <see cref="CopyWaiter"/>, and ends it when they are met. Thread-safe.</summary>
internal sealed class UploadConfirmer(
    IConsensus consensus, PinOperations pins, CopyWaiter waiter, Substitutes substitutes, UploadCloser closer, VersionFinisher finisher,
    ClusterOptions options)
{
    /// <summary>Notes in the response to a commit whether the sender has to wait. Most plain uploads have their copies already.</summary>
    public void Review(SentUpload upload, V1.CommitResponse response)
    {
        if (response.Restored is { Outcome: not Api.RestoreOutcome.Restored })
            return;
        var roots = Decide(upload);
        response.SingleCopy = LacksSecondCopy(upload, roots);
        if (roots.Find(static root => root.Terms.NeedsWait) is { Terms: { } terms } first)
        {
            response.Wait = new() { Root = first.Pin.Cid, AwaitsHashes = terms.AwaitsHashes };
            response.Wait.Counted.Add(terms.AwaitsHashes ? [] : terms.Counted);
        }
    }

    /// <exception cref="ClusterException">Too few holders have a sound copy, or the version is refused.</exception>
    public async Task<V1.AwaitCopiesResponse> ConfirmAsync(
        PinScope scope, V1.AwaitCopiesRequest request, CancellationToken cancellationToken)
    {
        var upload = new SentUpload(request.Commit ?? new(), options.Replicas.AddRequiresMinimum);
        var response = new V1.AwaitCopiesResponse();
        if (upload.Request.Version?.Version is not { } version)
        {
            await WaitAsync(cancellationToken);
            return response;
        }

        var staged = new V1.NewVersion(version) { IsStaged = request.IsStaged };
        response.Change = await finisher.FinishAsync(scope, staged, upload.Request.Pin.Options.ToModel(), WaitAsync, cancellationToken);

        // A push that loses against another change needs its pieces again, so they stay until the record is written.
        if (upload.Request.Sources is { Upload.Length: > 0 } sources)
            await closer.CompleteAsync(scope, version.Root.ToCid(), sources, CancellationToken.None);
        return response;

        async Task WaitAsync(CancellationToken token) => response.SingleCopy = await WaitForCopiesAsync(scope, upload, token);
    }

    /// <summary>Returns whether a root that needs no wait lacks its promised second copy.</summary>
    private static bool LacksSecondCopy(SentUpload upload, List<Root> roots) =>
        upload.Promise?.Candidates is not null && roots.Exists(static root => root.Terms is { NeedsWait: false, HasSecondCopy: false });

    private List<Root> Decide(SentUpload upload)
    {
        if (upload.Promise is null)
            return [];
        ByteString[] draining = [.. pins.GetDraining().Select(static peer => peer.ToByteString())];
        return [.. upload.Pins.Select(pin => new Root(pin, upload.Decide(pin, FindRecord(pin), draining)))];

        V1.Pin? FindRecord(V1.Pin pin) => pins.FindPlacement(pin.Cid.ToCid())?.ToMessage();
    }

    /// <returns>Whether a root lacks its promised second copy.</returns>
    private async Task<bool> WaitForCopiesAsync(PinScope scope, SentUpload upload, CancellationToken cancellationToken)
    {
        await consensus.SynchronizeAsync(cancellationToken);
        var roots = Decide(upload);
        var goals = roots.Where(static root => root.Terms.NeedsWait).Select(root => CreateGoal(scope, upload, root)).ToList();
        var hashed = goals.Where(static goal => goal.Evidence == ProofKind.Hashed).Select(static goal => goal.Root).ToList();
        var sources = upload.Request.Sources ?? new();
        bool hasSecondCopies;
        try
        {
            hasSecondCopies = await waiter.WaitAsync(goals, cancellationToken);
        }
        catch (ClusterException error) when (error.Cause is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies)
        {
            foreach (var root in hashed)
                await closer.FailAsync(scope, root, sources, cancellationToken);
            throw;
        }

        foreach (var root in upload.Request.Version is null ? hashed : [])
            await closer.CompleteAsync(scope, root, sources, cancellationToken);
        return LacksSecondCopy(upload, roots) || (upload.Promise?.Candidates is not null && !hasSecondCopies);
    }

    private CopyGoal CreateGoal(PinScope scope, SentUpload upload, Root root)
    {
        var (pin, terms) = root;
        var cid = pin.Cid.ToCid();
        var delivery = upload.Request.Delivery;
        var isDelta = delivery.Coverage == V1.Coverage.Delta;
        var receivers = isDelta ? delivery.Pinned : terms.Counted;
        var rule = new CopyRule(terms.Required, HasAllBlocks: !isDelta, new TrustPolicy(consensus, options).CountsCopiesOf)
        {
            Receivers = [.. receivers.Select(IdentifierMapper.ToPeerId).Except(pins.GetDraining())],
            Candidates = [.. terms.Candidates.Select(IdentifierMapper.ToPeerId)],
        };
        var failed = delivery.Failed.Select(IdentifierMapper.ToPeerId).ToList();
        return new(cid, terms.AwaitsHashes ? ProofKind.Hashed : ProofKind.Pinned, rule)
        {
            Sources = upload.Request.Sources is { } sources ? closer.FindHashed(scope, cid, sources) : null,
            Supplied = delivery.Coverage == V1.Coverage.Whole ? [.. upload.Receivers.Select(IdentifierMapper.ToPeerId)] : null,
            Failed = failed,
            SubstituteAsync = upload.Promise!.CanWait ? substitutes.Begin(cid, failed) : null,
        };
    }

    private sealed record Root(V1.Pin Pin, AcknowledgementTerms Terms);
}
