using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>Commits the pins of a finished upload, and returns when they have their copies.</summary>
internal sealed class UploadCommitter(ServiceClients peer, BlockStreamer upload, CopyGoal goal, Dictionary<Cid, long> sizes)
{
    // Concurrent pins share one commit.
    private const int MaxConcurrentPins = 256;

    private readonly DeltaService.DeltaServiceClient _deltas = new(peer.Consensus);

    /// <summary>Writes a pin with its final allocations, for a caller that does not want it to become its own pin.</summary>
    public Func<Pin, CancellationToken, Task>? Write { get; init; }

    /// <summary>Whether the destinations keep only a part of the root's blocks under an anchor, which is no copy.</summary>
    public bool IsAnchored { get; init; }

    /// <summary>Whether the claims come from a backup, so that only their commit decides on the factors.</summary>
    public bool IsRestore { get; init; }

    /// <summary>The key and the base of an upload that may share stored blocks, which its holders must hash; otherwise null.</summary>
    public ConfirmUploadRequest? Sources { get; init; }

    /// <summary>Whether a committed pin lacks the second copy of <see cref="CopyGoal.Candidates"/>.</summary>
    public bool HasSingleCopy { get; private set; }

    /// <summary>Commits pins, with substitutes among their allocations if too many destinations have failed.</summary>
    /// <exception cref="AddException">There are too few copies.</exception>
    public async Task CommitAsync(IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        AddStep step = goal.DecideAfterUpload(upload.Peers.Count - upload.Failures.Count);
        if (step == AddStep.Fail)
            throw await CreateErrorAsync(pins[0].Cid.ToCid(), cancellationToken);
        if (step == AddStep.Substitute)
        {
            foreach (Pin pin in pins)
                await SubstituteAsync(pin, cancellationToken);
        }

        if (pins is [var only])
        {
            RecordedPins records = await PinAsync(only, cancellationToken) ?? await ReadRecordsAsync([only], cancellationToken);
            await WaitForCopiesAsync(only, records, pins, cancellationToken);
            return;
        }

        // Only the uploads of the role pin have sizes, and only they have a quota.
        if (sizes.Count > 0)
        {
            await PinAllOrNoneAsync(pins, cancellationToken);
        }
        else
        {
            foreach (Pin[] chunk in pins.Chunk(MaxConcurrentPins))
                await Task.WhenAll(chunk.Select(pin => PinAsync(pin, cancellationToken)));
        }

        foreach (Pin[] chunk in pins.Chunk(CopyLimits.MaxCids))
        {
            RecordedPins records = await ReadRecordsAsync(chunk, cancellationToken);
            foreach (Pin pin in chunk)
                await WaitForCopiesAsync(pin, records, chunk, cancellationToken);
        }
    }

    private async Task<RecordedPins> ReadRecordsAsync(Pin[] pins, CancellationToken cancellationToken)
    {
        var request = new RecordedPinsRequest { Roots = { pins.Select(static pin => pin.Cid) } };
        return await peer.SendAsync(_deltas.GetRecordedPinsAsync, request, cancellationToken);
    }

    private async Task WaitForCopiesAsync(Pin pin, RecordedPins records, IReadOnlyList<Pin> batch, CancellationToken cancellationToken)
    {
        ByteString[] stored = [.. upload.Peers.Except(upload.PinnedPeers).Except(upload.Failures.Select(static failure => failure.Peer))];
        var sent = new SentRoot(pin, goal, upload.PinnedPeers, stored)
        {
            Dropped = [.. upload.Failures.Where(IsOnlySlow).Select(static failure => failure.Peer)],
            IsDelta = IsAnchored,
            SharesBlocks = Sources is not null,
            PromisesRecordedMinimum = IsRestore && peer.AddRequiresMinimum,
        };
        Pin? recorded = records.Pins.FirstOrDefault(record => record.Cid == pin.Cid);
        AcknowledgementTerms terms = AcknowledgementRule.Decide(sent, recorded, records.Draining);
        if (terms.AwaitsPins && await WaitForPinsAsync(pin, terms, batch, cancellationToken) is { } error)
            throw error;

        // The sender is told of a single copy anyway, so its further roots need not each wait for a peer that has failed.
        if (HasSingleCopy)
            terms = terms with { Candidates = [] };
        bool hasSecondCopy = terms.AwaitsHashes
            ? (await ConfirmAsync(pin.Cid, terms, cancellationToken)).HasSecondCopy
            : await WaitForSecondPinAsync(pin, terms, batch, cancellationToken);
        HasSingleCopy = goal.Candidates is not null && !hasSecondCopy;
    }

    private bool IsOnlySlow((ByteString Peer, DestinationError Error) failure) =>
        failure.Error == DestinationError.Dropped && !upload.Pacer.WasStuck(failure.Peer);

    /// <returns>Whether two candidates have pinned the root.</returns>
    private async Task<bool> WaitForSecondPinAsync(
        Pin pin, AcknowledgementTerms terms, IReadOnlyList<Pin> batch, CancellationToken cancellationToken)
    {
        if (terms.Candidates.Count < SecondCopies.Promised)
            return false;
        ByteString[] counted = [.. terms.Candidates.Intersect(terms.Counted)];
        var second = new AcknowledgementTerms(SecondCopies.Promised, terms.Candidates, counted, AwaitsPins: true, AwaitsHashes: false);
        return counted.Length >= second.Required || await WaitForPinsAsync(pin, second, batch, cancellationToken) is null;
    }

    private Task<AddException?> WaitForPinsAsync(
        Pin pin, AcknowledgementTerms terms, IReadOnlyList<Pin> batch, CancellationToken cancellationToken)
    {
        upload.Pacer.CopyWait = new(pin.Cid, [.. terms.Holders.Except(terms.Counted)], AwaitsHashes: false);
        return new CopyWaiter(peer, goal with { Required = terms.Required }, terms.Counted, batch)
            .WaitAsync(pin.Cid.ToCid(), terms, cancellationToken);
    }

    private async Task<ConfirmUploadResponse> ConfirmAsync(ByteString root, AcknowledgementTerms terms, CancellationToken cancellationToken)
    {
        upload.Pacer.CopyWait = new(root, terms.Holders, AwaitsHashes: true);
        var request = new ConfirmUploadRequest(Sources ?? new())
        {
            Root = root,
            MinCopies = terms.Required,
            Receivers = { IsAnchored ? upload.PinnedPeers : terms.Counted },
            HasAllBlocks = !IsAnchored,
            Candidates = { terms.Candidates },
        };
        try
        {
            // Consensus ends the call when the holders make no progress.
            return await peer.WhileConsensusAnswersAsync(
                "ConfirmUpload", options => _deltas.ConfirmUploadAsync(request, options), cancellationToken);
        }
        catch (RpcException error) when (error.GetCause() is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies)
        {
            throw new AddException(error.Status.Detail, error) { Cause = error.GetCause() };
        }
    }

    /// <returns>The record after the commit, if the response includes it.</returns>
    private async Task<RecordedPins?> PinAsync(Pin pin, CancellationToken cancellationToken)
    {
        // Consensus applies the default replication factors, and ignores the allocations if the pin is on all peers.
        long size = sizes.GetValueOrDefault(pin.Cid.ToCid());
        var request = new PinRequest { Cid = pin.Cid, Options = pin.Options, Preset = pin, Size = size };
        CallResult? result = null;
        if (Write is null)
            result = await peer.CallAsync(new Call { Pin = request }, cancellationToken);
        else
            await Write(pin, cancellationToken);

        // Even if other roots fail: a peer that lacks this record yet would unpin all.
        upload.MarkCommitted();
        return result?.Recorded is { } recorded ? new() { Pins = { recorded }, Draining = { result.Draining } } : null;
    }

    private async Task PinAllOrNoneAsync(IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var request = new PinRootsRequest { Options = pins[0].Options.Clone(), Allocations = { pins[0].Allocations } };

        // A root without a name of its own gets that of the request.
        if (pins.Any(pin => pin.Options.Name != request.Options.Name))
            request.Options.Name = "";
        request.Roots.Add(pins.Select(pin => new PinRootsRequest.Types.Root
        {
            Cid = pin.Cid,
            Name = pin.Options.Name == request.Options.Name ? "" : pin.Options.Name,
            Size = sizes.GetValueOrDefault(pin.Cid.ToCid()),
            Allocations = { pin.Allocations.Equals(request.Allocations) ? [] : pin.Allocations },
        }));
        try
        {
            await peer.UnaryAsync("PinRoots", o => peer.Cluster.PinRootsAsync(request, o), ServiceClients.CallDeadline, cancellationToken);
        }
        catch (Exception error) when (error is not RpcException { StatusCode: StatusCode.PermissionDenied })
        {
            // Some roots may have been committed, and their blocks must stay.
            upload.MarkCommitted();
            throw;
        }

        upload.MarkCommitted();
    }

    private async Task SubstituteAsync(Pin pin, CancellationToken cancellationToken)
    {
        var request = new BlockAllocateRequest { Cid = pin.Cid, Options = pin.Options };

        // A peer that was dropped is needed after all, and fetches the blocks that it lacks.
        request.Excluded.Add(upload.Failures.Where(static each => each.Error != DestinationError.Dropped).Select(static each => each.Peer));

        // The substitutes must fit the peers that have the blocks, by region and by the placement rule.
        request.Preferred.Add(upload.Peers.Except(request.Excluded));
        BlockAllocateResponse candidates;
        try
        {
            candidates = await peer.AllocateBlocksAsync(request, cancellationToken);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted)
        {
            throw await CreateErrorAsync(pin.Cid.ToCid(), cancellationToken);
        }

        pin.Allocations.Clear();
        pin.Allocations.Add(goal.Substitute(upload.Peers, request.Excluded, candidates.Peers)
            ?? throw await CreateErrorAsync(pin.Cid.ToCid(), cancellationToken));
    }

    private Task<AddException> CreateErrorAsync(Cid root, CancellationToken cancellationToken) => FailureList.CreateErrorAsync(
        peer, goal.Describe(upload.Peers.Count - upload.Failures.Count, root), "; ", upload.Failures, cancellationToken);
}
