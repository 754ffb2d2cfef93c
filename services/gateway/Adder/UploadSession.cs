using System.Buffers;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;
using Api = Cluster.Contracts.Api.V1;
using PinOptions = Cluster.Model.PinOptions;

namespace Cluster.Gateway.Adder;

/// <summary>The end of an upload that has its copies.</summary>
/// <param name="Commit">The response to its commit.</param>
/// <param name="Change">The result of a folder's version; null for any other upload.</param>
internal sealed record UploadOutcome(CommitResponse Commit, Api.ChangeFolderResponse? Change);

/// <summary>
/// Takes an upload of any kind from its first block to its acknowledgement. Consensus decides where the blocks go, which peers replace
/// those that fail, and when there are enough copies. A sharded upload opens it again for each shard. Not thread-safe.
/// </summary>
internal sealed class UploadSession(ServiceClients peer, AddParameters parameters, ILogger logger) : IAsyncDisposable
{
    private readonly RecordAddRequest _added =
        new() { Message = parameters.Push?.Message ?? "", PushSource = parameters.Push?.Source ?? "" };

    private BlockStreamer? _destinations;
    private BlockRoute _route = new();
    private Coverage _coverage;

    /// <summary>The options of the upload. Once it is allocated, they include the placement rule of its base.</summary>
    public AddParameters Parameters { get; private set; } = parameters;

    /// <summary>The latest allocation; empty before the first.</summary>
    public BlockAllocateResponse Allocation { get; private set; } = new();

    /// <summary>The peers of that allocation, for the response.</summary>
    public IReadOnlyList<PeerId> AllocatedPeers { get; private set; } = [];

    /// <summary>The meter of a user with the role <c>pin</c>, once the peers are allocated.</summary>
    public UploadMeter? Meter { get; private set; }

    /// <inheritdoc cref="UploadRoute.Window"/>
    public ByteWindow? Window { get; init; }

    public bool IsOpen => _destinations is not null;

    /// <summary>The bytes of all blocks so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes of the pieces of which the root has blocks.</summary>
    public long PieceBytes { get; set; }

    /// <summary>Whether a committed root lacks the second copy that the factor -1 promises.</summary>
    public bool HasSingleCopy { get; private set; }

    /// <summary>The pins that the caller had of the committed roots before, without the parts of sharded content.</summary>
    public List<Api.ExistingPin> Existing { get; } = [];

    /// <summary>Whether the commit of a folder's version has made the pin of its root.</summary>
    public bool HasStaged { get; private set; }

    /// <summary>The destinations of the open upload.</summary>
    public IReadOnlyList<ByteString> Peers => Destinations.Peers;

    /// <summary>The destinations that have received all blocks so far.</summary>
    public IEnumerable<ByteString> Receivers => Peers.Except(Destinations.Failures.Select(static failure => failure.Peer));

    private BlockStreamer Destinations => _destinations ?? throw new InvalidOperationException("the upload is not open");

    private CommitService.CommitServiceClient Commits => new(peer.Consensus);

    /// <summary>Has peers allocated, and opens streams to them.</summary>
    /// <param name="root">If it is defined and in the pinset, the blocks go to its peers.</param>
    /// <param name="preferred">The peers that have most of the blocks already.</param>
    /// <param name="cancellationToken">Cancels the streams too.</param>
    public async ValueTask OpenAsync(Cid root, IEnumerable<ByteString> preferred, CancellationToken cancellationToken)
    {
        var owner = CurrentCaller.Owner;
        ThrowIfNotAllowed(owner);
        var request = new BlockAllocateRequest
        {
            Cid = root.ToByteString(),
            Options = Parameters.Options.ToMessage(),
            Preferred = { preferred },
            Local = Parameters.Local,
            Sharded = Parameters.Shard,
            NoPin = Parameters.NoPin,
            Size = Parameters.Shard ? (long)Math.Min((ulong)Parameters.Length, Parameters.Options.ShardSize) : Parameters.Length,
        };
        Allocation = await peer.AllocateBlocksAsync(request, cancellationToken);
        AllocatedPeers = [.. Allocation.Peers.Select(IdentifierMapper.ToPeerId)];

        // The base may be unpinned before the commit.
        if (Allocation.BaseRule is { } rule)
            Parameters = Parameters with { Options = Parameters.Options with { BaseRule = rule.ToModel() } };
        var maxBytes = Allocation.HasRemainingBytes ? Allocation.RemainingBytes : long.MaxValue;
        if (owner is not null)
            Meter = new UploadMeter(owner, maxBytes, peer.UploadedBytes) { FullQuota = Allocation.FullQuota };
        await OpenAsync(Allocation.Route, Allocation.Pinset, cancellationToken);
    }

    /// <summary>Opens streams along a route that consensus has chosen before.</summary>
    public async ValueTask OpenAsync(BlockRoute route, PinsetMark? pinset, CancellationToken cancellationToken)
    {
        var peers = new UploadRoute(await peer.GetLocalPeerIdAsync(cancellationToken), pinset, route.Peers, route.Awaited)
        {
            ProgressId = Parameters.ProgressId,
            Candidates = route.AwaitsSecondCopy ? route.SecondCopy.Candidates : null,
            Window = Window,
        };
        _route = route;
        _destinations = await BlockStreamer.OpenAsync(peer, peers, logger, cancellationToken);
    }

    /// <summary>Sends a copy of a block, because the importer reuses the memory.</summary>
    public ValueTask PutAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        var copy = MemoryPool<byte>.Shared.Rent(block.Data.Length);
        block.Data.CopyTo(copy.Memory);
        return PutAsync(new SharedBlock(block.Cid, copy.Memory[..block.Data.Length], copy), cancellationToken);
    }

    /// <inheritdoc cref="BlockStreamer.PutAsync"/>
    public ValueTask PutAsync(SharedBlock block, CancellationToken cancellationToken)
    {
        Bytes += block.Data.Length;
        return Destinations.PutAsync(block, cancellationToken);
    }

    /// <summary>Waits until the destinations have stored and pinned the blocks.</summary>
    /// <exception cref="AddException">All have failed.</exception>
    public ValueTask StoreAsync(IReadOnlyList<Cid> roots, Coverage coverage, UploadKind kind, CancellationToken cancellationToken)
    {
        _coverage = coverage;
        Destinations.Kind = kind == UploadKind.Unspecified && Allocation.HasRule ? UploadKind.Ruled : kind;

        // An import that pins the root would hang on a peer that lacks a block of it.
        return Destinations.FinishAsync(roots, coverage == Coverage.Whole ? UploadPinning.Roots : UploadPinning.Blocks, cancellationToken);
    }

    /// <summary>Ends an upload that no pin follows.</summary>
    public async ValueTask StoreWithoutPinAsync(Cid root, CancellationToken cancellationToken)
    {
        await Destinations.FinishAsync([root], UploadPinning.Unspecified, cancellationToken);
        Destinations.MarkCommitted();
    }

    /// <summary>Creates the recursive pin of a root, on the allocated peers.</summary>
    public Pin CreatePin(Cid root, PinOptions? options = null) => new()
    {
        Cid = root.ToByteString(),
        Type = PinType.Data,
        MaxDepth = Model.PinDepth.Recursive,
        Options = (options ?? Parameters.Options).ToMessage(),
        Allocations = { Allocation.Peers },
    };

    /// <summary>Commits what the upload wants kept, and returns when that has its copies.</summary>
    /// <exception cref="AddException">There are too few copies.</exception>
    public async Task<UploadOutcome> CommitAsync(CommitRequest request, CancellationToken cancellationToken)
    {
        Meter?.Release();
        request.Delivery = IsOpen ? DescribeDelivery() : null;
        CountAddedBytes(request);
        var response = await SendAsync(request, cancellationToken);
        if (response.UnreachableCopies > 0)
        {
            var copies = Destinations.Peers.Count - Destinations.Failures.Count;
            var summary = $"stored {copies} of {response.UnreachableCopies} copies of {request.Pin.Cid.ToCid()}";
            throw await FailureList.CreateErrorAsync(peer, summary, "; ", Destinations.Failures, cancellationToken);
        }

        HasStaged = response.IsStaged;
        Existing.AddRange(response.Pin is { Existing: { } earlier, Type: PinType.Data or PinType.Meta } ? [earlier] : response.Existing);

        // A saved pin may have expired, or may have been denied, during its upload.
        if (response.Restored is null or { Outcome: Api.RestoreOutcome.Restored })
            _destinations?.MarkCommitted();

        // The record of a version follows the wait, even if there is nothing to wait for.
        var ended = response.Wait is null && request.Version is null ? null : await AwaitCopiesAsync(request, response, cancellationToken);
        HasSingleCopy |= ended?.SingleCopy ?? response.SingleCopy;
        return new(response, ended?.Change);
    }

    /// <summary>Makes a root that has its copies the newest version of the caller's folder, if it is a directory with that name.</summary>
    public Task RecordVersionAsync(Cid root, CancellationToken cancellationToken) =>
        (Allocation.IsNameUsed || Parameters.Effect != AddEffect.Unspecified) && root.Codec == Multicodec.DagPb
            ? new Folders.FolderCalls(peer).RecordAddAsync(
                new(_added) { Name = Parameters.Options.Name, Root = root.ToByteString(), Effect = Parameters.Effect }, cancellationToken)
            : Task.CompletedTask;

    /// <summary>Ends the streams, and has the peers remove the blocks unless they were committed.</summary>
    public ValueTask DisposeAsync()
    {
        Meter?.Release();
        var destinations = _destinations;
        _destinations = null;
        return destinations?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Notes what the upload has brought, for the version that it becomes or that will link it.</summary>
    private void CountAddedBytes(CommitRequest request)
    {
        _added.AddedBytes = request.Delta is { } delta ? request.Size - delta.ResentBytes + PieceBytes : Bytes;
        _added.Base = request.Delta is null ? ByteString.Empty
            : request.Delta.Base.IsEmpty ? Parameters.Base.ToByteString() : request.Delta.Base;
        if (request is { Pin.Options.Name: Model.FolderUploads.PinName, Piece: null, Version: null, Restore: null })
            request.Pin.Options.Metadata[Model.FolderUploads.AddedBytesKey] = FormattableString.Invariant($"{_added.AddedBytes}");
    }

    private void ThrowIfNotAllowed(string? owner)
    {
        // No request of the user would account for such blocks.
        if (owner is not null && (Parameters.Shard || Parameters.NoPin))
        {
            throw new Status(StatusCode.PermissionDenied, $"{Denials.Forbidden}the role pin cannot add in shards or without a pin")
                .ToException(ErrorCause.Forbidden);
        }

        if (Parameters.Shard && Model.PlacementKeys.AreIn(Parameters.Options.Metadata))
            throw new AddException("content that is stored in shards cannot have a placement rule") { IsMistake = true };
    }

    private Delivery DescribeDelivery()
    {
        var delivery = new Delivery { Route = _route, Coverage = _coverage, Pinned = { Destinations.PinnedPeers } };
        foreach (var (destination, error) in Destinations.Failures)
            (error == DestinationError.Dropped ? delivery.Dropped : delivery.Failed).Add(destination);
        delivery.Stuck.Add(delivery.Dropped.Where(Destinations.Pacer.WasStuck));
        return delivery;
    }

    private async ValueTask<CommitResponse> SendAsync(CommitRequest request, CancellationToken cancellationToken)
    {
        if (request is { PurposeCase: CommitRequest.PurposeOneofCase.None, FurtherRoots.Count: 0 })
            return (await peer.CallAsync(new Call { Commit = request }, cancellationToken)).Commit;
        try
        {
            return await peer.SendAsync(Commits.CommitAsync, request, cancellationToken);
        }
        catch (Exception error)
            when (request.FurtherRoots.Count > 0 && error is not RpcException { StatusCode: StatusCode.PermissionDenied })
        {
            // Some roots may have been committed, and their blocks must stay.
            Destinations.MarkCommitted();
            throw;
        }
    }

    private async Task<AwaitCopiesResponse> AwaitCopiesAsync(
        CommitRequest commit, CommitResponse response, CancellationToken cancellationToken)
    {
        Destinations.Pacer.CopyWait = response.Wait;
        var request = new AwaitCopiesRequest { Commit = commit, IsStaged = response.IsStaged };
        try
        {
            // Consensus ends the call when the holders make no progress.
            return await peer.WhileConsensusAnswersAsync(
                "AwaitCopies", options => Commits.AwaitCopiesAsync(request, options), cancellationToken);
        }
        catch (RpcException error) when (error.GetCause() is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies)
        {
            throw new AddException(error.Status.Detail, error) { Cause = error.GetCause() };
        }
    }
}
