using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Cluster.Pinset;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>The contract <c>DeltaService</c>.</summary>
internal sealed class DeltaApiService(
    PinStore state,
    DeltaPlanner planner,
    SourceHasher hasher,
    ResumableStore resumables,
    ContentLocator locator,
    IPeerCalls calls)
    : V1.DeltaService.DeltaServiceBase
{
    public override async Task<V1.DeltaPlan> PlanDelta(V1.PlanDeltaRequest request, ServerCallContext context)
    {
        var plan = await planner.PlanAsync(context.GetScope(), request, context.CancellationToken);
        if (request.Run is { } run)
            await hasher.StartAsync(run, plan, context.CancellationToken);
        return plan;
    }

    public override async Task ListHeldBlocks(
        V1.BlockListRequest request, IServerStreamWriter<V1.BlockList> responseStream, ServerCallContext context)
    {
        var holders = await locator.ChooseHoldersAsync(state.Find(request.Root.ToCid()), context.CancellationToken);
        var reason = "none is online";
        foreach (var holder in holders.Where(static holder => holder is { Allocated: true, Offline: false }))
        {
            if (await ListAsync(holder, request, responseStream, context.CancellationToken) is not { } error)
                return;
            reason = error.Message;
        }

        throw new ClusterException(ClusterErrorKind.Unavailable, ErrorCause.NoCopyAvailable, $"no holder lists the blocks: {reason}");
    }

    public override async Task<V1.Empty> AnnouncePiece(V1.AnnouncePieceRequest request, ServerCallContext context)
    {
        if (request is { Run: { } run, Pin: { } piece })
            await hasher.AnnounceAsync(run, DeltaCommitter.ReadPin(piece), context.CancellationToken);
        return new();
    }

    public override Task<V1.ResumableState> GetResumable(V1.GetResumableRequest request, ServerCallContext context) =>
        resumables.GetAsync(context.GetScope(), request, context.CancellationToken);

    public override async Task<V1.Empty> FinishResumable(V1.FinishResumableRequest request, ServerCallContext context)
    {
        await resumables.FinishAsync(context.GetScope(), request.Upload, request.Result, context.CancellationToken);
        return new();
    }

    public override async Task<V1.Empty> DiscardResumable(V1.GetResumableRequest request, ServerCallContext context)
    {
        await resumables.DiscardAsync(context.GetScope(), request.Upload, context.CancellationToken);
        return new();
    }

    /// <summary>Passes on the list of one holder. Returns null if it was complete.</summary>
    private async Task<PeerError?> ListAsync(
        V1.ContentHolder holder, V1.BlockListRequest request, IServerStreamWriter<V1.BlockList> output, CancellationToken cancellationToken)
    {
        await foreach (var page in calls.StreamAsync(holder.Peer.ToPeerId(), BlockListHandler.Method, request, cancellationToken))
        {
            if (!page.Succeeded)
                return page.Error;
            await output.WriteAsync(page.Value, cancellationToken);
        }

        return null;
    }
}
