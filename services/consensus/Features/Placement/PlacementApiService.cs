using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>The contract <c>PlacementService</c>, whose released messages call a job an order.</summary>
public sealed class PlacementApiService(
    IConsensus consensus, TimeProvider timeProvider, PlacementCommands commands, MoveSurvey survey, IClusterDagReader dags)
    : V1.PlacementService.PlacementServiceBase
{
    /// <inheritdoc/>
    public override async Task<V1.StartOrderResponse> StartOrder(V1.StartOrderRequest request, ServerCallContext context)
    {
        var (type, peer) = Read(request.Order);
        var duration = TimeSpan.FromTicks(request.DurationNanoseconds / TimeSpan.NanosecondsPerTick);
        await (type == ClusterJobType.Maintenance
            ? commands.StartMaintenanceAsync(peer, duration, context.CancellationToken)
            : commands.StartAsync(type, peer, context.CancellationToken));
        return new V1.StartOrderResponse();
    }

    /// <inheritdoc/>
    public override async Task<V1.CancelOrderResponse> CancelOrder(V1.CancelOrderRequest request, ServerCallContext context)
    {
        var (type, peer) = Read(request.Order);
        await commands.CancelAsync(type, peer, context.CancellationToken);
        return new V1.CancelOrderResponse();
    }

    /// <inheritdoc/>
    public override async Task<V1.ListOrdersResponse> ListOrders(V1.ListOrdersRequest request, ServerCallContext context)
    {
        if (!request.Local)
            await consensus.SynchronizeAsync(context.CancellationToken);
        var entries = consensus.State.Jobs.All.Where(job => job.IsActive(timeProvider.GetUtcNow()))
            .Select(static job => new V1.ListOrdersResponse.Types.Entry
            {
                Order = new V1.PlacementOrder { Type = (V1.OrderType)job.Type, Peer = job.Peer.ToByteString() },
                UntilUnixSeconds = job.Until?.ToUnixTimeSeconds() ?? 0,
                SinceUnixSeconds = job.Since.ToUnixTimeSeconds(),
            });
        return new V1.ListOrdersResponse { Entries = { entries } };
    }

    /// <inheritdoc/>
    public override async Task<V1.MovePinResponse> MovePin(V1.MovePinRequest request, ServerCallContext context)
    {
        PeerId[] peers = [.. request.Peers.Select(static peer => peer.ToPeerId())];
        await consensus.SynchronizeAsync(context.CancellationToken);
        foreach (var cid in await dags.GetStoredCidsAsync(consensus.State, request.Cid.ToCid(), context.CancellationToken))
            await commands.MoveAsync(cid, peers, context.CancellationToken);
        return new V1.MovePinResponse();
    }

    /// <inheritdoc/>
    public override async Task<V1.SurveyMovesResponse> SurveyMoves(V1.SurveyMovesRequest request, ServerCallContext context)
    {
        await consensus.SynchronizeAsync(context.CancellationToken);
        return new V1.SurveyMovesResponse { Report = await SurveyAsync(request, context.CancellationToken) };
    }

    private static (ClusterJobType Type, PeerId Peer) Read(V1.PlacementOrder? job) => job switch
    {
        { Type: V1.OrderType.Drain or V1.OrderType.Maintenance, Peer.IsEmpty: false } => ((ClusterJobType)job.Type, job.Peer.ToPeerId()),
        { Type: V1.OrderType.Rebalance or V1.OrderType.Repair, Peer.IsEmpty: true } => ((ClusterJobType)job.Type, default(PeerId)),
        _ => throw new ClusterException(
            ClusterErrorKind.InvalidArgument, "a job is a drain or maintenance with a peer, or a rebalance or repair without one"),
    };

    private async Task<V1.MoveReport> SurveyAsync(V1.SurveyMovesRequest request, CancellationToken cancellationToken)
    {
        if (!request.Cid.IsEmpty)
        {
            var cids = await dags.GetStoredCidsAsync(consensus.State, request.Cid.ToCid(), cancellationToken);
            return await survey.SurveyPinsAsync(cids, cancellationToken);
        }

        return await (Read(request.Order) switch
        {
            (ClusterJobType.Drain, var peer) => survey.SurveyDrainAsync(peer, cancellationToken),
            (ClusterJobType.Repair, _) => survey.SurveyRepairAsync(cancellationToken),
            (ClusterJobType.Rebalance, _) => survey.SurveyRebalanceAsync(cancellationToken),
            _ => throw new ClusterException(ClusterErrorKind.InvalidArgument, "a maintenance moves nothing; name another job or a CID"),
        });
    }
}
