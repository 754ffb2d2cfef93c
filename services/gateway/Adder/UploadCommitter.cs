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

    /// <summary>Writes a pin with its final allocations, for a caller that does not want it to become its own pin.</summary>
    public Func<Pin, CancellationToken, Task>? Write { get; init; }

    /// <summary>Whether the destinations keep only a part of the root's blocks under an anchor, which is no copy.</summary>
    public bool IsAnchored { get; init; }

    /// <summary>The key and the base of an upload that may share stored blocks, which its holders must hash; otherwise null.</summary>
    public ConfirmUploadRequest? Sources { get; init; }

    /// <summary>Commits pins, with substitutes among their allocations if too many destinations have failed.</summary>
    /// <exception cref="AddException">There are too few copies.</exception>
    public async Task CommitAsync(IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        IReadOnlyList<ByteString> pinned = IsAnchored ? [] : upload.PinnedPeers;
        AddStep step = goal.DecideAfterUpload(pinned.Count, upload.Peers.Count - upload.Failures.Count - pinned.Count);
        if (step == AddStep.Fail)
            throw CreateError(pins[0].Cid.ToCid());
        if (step == AddStep.Substitute)
        {
            foreach (Pin pin in pins)
                await SubstituteAsync(pin, cancellationToken);
        }

        // Only the uploads of the role pin have sizes, and only they have a quota.
        if (pins.Count > 1 && sizes.Count > 0)
        {
            await PinAllOrNoneAsync(pins, cancellationToken);
        }
        else
        {
            foreach (Pin[] chunk in pins.Chunk(MaxConcurrentPins))
                await Task.WhenAll(chunk.Select(pin => PinAsync(pin, cancellationToken)));
        }

        foreach (Pin pin in pins)
        {
            if (step != AddStep.Acknowledge && !IsAnchored)
                await new CopyWaiter(peer, goal, pinned).WaitAsync(pin.Cid.ToCid(), pin.Allocations, cancellationToken);

            // A substitute has received nothing, and may report an old copy as pinned.
            if (Sources is not null || step == AddStep.Substitute)
                await ConfirmAsync(pin.Cid, cancellationToken);
        }
    }

    private async Task ConfirmAsync(ByteString root, CancellationToken cancellationToken)
    {
        var deltas = new DeltaService.DeltaServiceClient(peer.Consensus);
        var request = new ConfirmUploadRequest(Sources ?? new())
        {
            Root = root,
            MinCopies = goal.Required,
            Receivers = { upload.PinnedPeers },
            HasAllBlocks = !IsAnchored,
        };
        try
        {
            await peer.UnaryAsync(
                "ConfirmUpload", options => deltas.ConfirmUploadAsync(request, options), ServiceClients.ListDeadline, cancellationToken);
        }
        catch (RpcException error) when (error.GetCause() is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies)
        {
            throw new AddException(error.Status.Detail, error) { Cause = error.GetCause() };
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            // An older consensus service gets no proofs. An upload with all its blocks has its copies without them.
            if (IsAnchored)
                throw DeltaSources.CreateOlderServiceError();
        }
    }

    private async Task PinAsync(Pin pin, CancellationToken cancellationToken)
    {
        // Consensus applies the default replication factors, and ignores the allocations if the pin is on all peers.
        long size = sizes.GetValueOrDefault(pin.Cid.ToCid());
        var request = new PinRequest { Cid = pin.Cid, Options = pin.Options, Preset = pin, Size = size };
        await (Write?.Invoke(pin, cancellationToken) ?? peer.CallAsync(new Call { Pin = request }, cancellationToken).AsTask());

        // Even if other roots fail: a peer that lacks this record yet would unpin all.
        upload.MarkCommitted();
    }

    private async Task PinAllOrNoneAsync(IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var request = new PinRootsRequest { Options = pins[0].Options.Clone(), Allocations = { pins[0].Allocations } };

        // An older consensus service ignores the names of the roots, and must not give all of them the name of the first.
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
        request.Excluded.Add(upload.Failures.Select(static failure => failure.Peer));

        // The substitutes must fit the peers that have the blocks, by region and by the placement rule.
        request.Preferred.Add(upload.Peers.Except(request.Excluded));
        BlockAllocateResponse candidates;
        try
        {
            candidates = await peer.AllocateBlocksAsync(request, cancellationToken);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted)
        {
            throw CreateError(pin.Cid.ToCid());
        }

        pin.Allocations.Clear();
        pin.Allocations.Add(goal.Substitute(upload.Peers, request.Excluded, candidates.Peers) ?? throw CreateError(pin.Cid.ToCid()));
    }

    private AddException CreateError(Cid root) => new(
        goal.Describe(upload.Peers.Count - upload.Failures.Count, root)
        + string.Concat(upload.Failures.Select(static each => $"; {each.Peer.ToPeerId()}: {each.Error.Reason.ReplaceLineEndings(" ")}")))
    {
        Cause = upload.FailureCause,
    };
}
