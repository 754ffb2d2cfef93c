using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>Makes the calls to consensus that concern the base and the pieces of the current caller's upload. Thread-safe.</summary>
internal sealed class DeltaSources(ServiceClients peer, ILogger logger)
{
    private readonly DeltaService.DeltaServiceClient _deltas = new(peer.Consensus);

    public static UploadRun? CreateRun(string id, bool trustsBase) => id.Length > 0 ? new() { Id = id, TrustsBase = trustsBase } : null;

    /// <exception cref="RpcException">The caller does not keep the base, or must send everything.</exception>
    public Task<DeltaPlan> PlanAsync(PlanDeltaRequest request, CancellationToken cancellationToken) =>
        peer.SendAsync(_deltas.PlanDeltaAsync, request, cancellationToken);

    /// <summary>Plans a piece or a delta, and opens its session towards the peers that hold the earlier pieces or the base.</summary>
    /// <param name="session">The upload, whose base, key and run complete the request.</param>
    /// <param name="request">The root or the folder, as far as they are known.</param>
    /// <param name="fallback">The peers to choose if there is no piece and no base yet.</param>
    /// <param name="cancellationToken">Cancels the streams too.</param>
    public async Task<DeltaPlan> OpenAsync(
        UploadSession session, PlanDeltaRequest request, IEnumerable<ByteString> fallback, CancellationToken cancellationToken)
    {
        request.Base = session.Parameters.Base.ToByteString();
        request.Upload = session.Parameters.UploadKey;
        request.Run = session.Parameters.Run;
        var plan = await PlanAsync(request, cancellationToken);

        // The caller has not shown yet that it has the root, so whether others keep that must make no difference.
        await session.OpenAsync(root: default, plan.PreferredPeers.Count > 0 ? plan.PreferredPeers : fallback, cancellationToken);
        return plan;
    }

    /// <summary>Plans an upload that has all its blocks. Returns null if its base cannot be used, which it does not need.</summary>
    public async Task<DeltaPlan?> FindBaseAsync(Cid named, CancellationToken cancellationToken)
    {
        try
        {
            return await PlanAsync(new() { Base = named.ToByteString() }, cancellationToken);
        }
        catch (RpcException error) when (error.GetCause() is ErrorCause.NotPinned or ErrorCause.FullUploadNeeded)
        {
            GatewayLog.BaseUnusable(logger, named, error.Status.Detail);
            return null;
        }
    }

    /// <summary>Lists the blocks of the pieces of a plan, and then those of its base.</summary>
    public IAsyncEnumerable<(ByteString Source, Cid[] Blocks)> ListAsync(DeltaPlan plan, CancellationToken cancellationToken) =>
        ListAsync(plan, replaced: default, static _ => false, cancellationToken);

    /// <summary>Lists the blocks of a plan for a new version that is known already.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="replaced">The block of the base below which the links of changed nodes are listed first; undefined for none.</param>
    /// <param name="isKept">Returns whether the new version uses a block of the base.</param>
    /// <param name="cancellationToken">Ends the list.</param>
    public async IAsyncEnumerable<(ByteString Source, Cid[] Blocks)> ListAsync(
        DeltaPlan plan, Cid replaced, Func<Cid, bool> isKept, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var source in plan.Pieces.Append(plan.Base).Where(static source => !source.IsEmpty))
        {
            var pages = ListAsync(source, isPiece: source != plan.Base, cancellationToken);
            if (source == plan.Base && replaced.IsDefined)
                pages = ChangedDirectories.ListLinksAsync(peer, source.ToCid(), replaced, isKept, cancellationToken).Concat(pages);
            await foreach (var page in pages)
                yield return (source, page);
        }
    }

    /// <summary>Lists the blocks of a base or a piece. If no holder can, the list ends early, and the rest must be sent.</summary>
    public IAsyncEnumerable<Cid[]> ListAsync(ByteString source, bool isPiece, CancellationToken cancellationToken) =>
        ListAsync(new BlockListRequest { Root = source, LinksOnlyLeaves = isPiece }, cancellationToken);

    /// <inheritdoc cref="ListAsync(ByteString, bool, CancellationToken)"/>
    public async IAsyncEnumerable<Cid[]> ListAsync(BlockListRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var pages = peer.ReadAsync(_deltas.ListHeldBlocks, request, cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (await MoveNextAsync(pages, request.Root.ToCid()))
            yield return [.. pages.Current.Cids.Select(static cid => cid.ToCid())];
    }

    /// <summary>Names a piece to its peers. Call it before they get its node, because only a later pin can count as its hash.</summary>
    public Task AnnounceAsync(AnnouncePieceRequest request, CancellationToken cancellationToken) =>
        peer.SendAsync(_deltas.AnnouncePieceAsync, request, cancellationToken);

    private async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<BlockList> pages, Cid source)
    {
        try
        {
            return await pages.MoveNextAsync();
        }
        catch (RpcException error) when (error.GetCause() == ErrorCause.NoCopyAvailable)
        {
            GatewayLog.BaseUnusable(logger, source, error.Status.Detail);
            return false;
        }
    }
}
