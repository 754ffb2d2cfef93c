using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>The contract <c>PlacementService</c>.</summary>
public sealed class PlacementApiService(PlacementContext placement, PlacementCommands commands, MoveSurvey survey)
    : V1.PlacementService.PlacementServiceBase
{
    /// <inheritdoc/>
    public override async Task<V1.StartOrderResponse> StartOrder(V1.StartOrderRequest request, ServerCallContext context)
    {
        var (type, peer) = Read(request.Order);
        var duration = TimeSpan.FromTicks(request.DurationNanoseconds / TimeSpan.NanosecondsPerTick);
        await (type == MarkType.Maintenance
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
            await placement.Consensus.SynchronizeAsync(context.CancellationToken);
        var entries = placement.Marks.All.Where(mark => mark.IsActive(placement.Time.GetUtcNow()))
            .Select(static mark => new V1.ListOrdersResponse.Types.Entry
            {
                Order = new V1.PlacementOrder { Type = (V1.OrderType)mark.Type, Peer = mark.Peer.ToByteString() },
                UntilUnixSeconds = mark.Until?.ToUnixTimeSeconds() ?? 0,
                SinceUnixSeconds = mark.Since.ToUnixTimeSeconds(),
            });
        return new V1.ListOrdersResponse { Entries = { entries } };
    }

    /// <inheritdoc/>
    public override async Task<V1.MovePinResponse> MovePin(V1.MovePinRequest request, ServerCallContext context)
    {
        PeerId[] peers = [.. request.Peers.Select(static peer => peer.ToPeerId())];
        await commands.MoveAsync(request.Cid.ToCid(), peers, context.CancellationToken);
        return new V1.MovePinResponse();
    }

    /// <inheritdoc/>
    public override async Task<V1.SurveyMovesResponse> SurveyMoves(V1.SurveyMovesRequest request, ServerCallContext context)
    {
        await placement.Consensus.SynchronizeAsync(context.CancellationToken);
        return new V1.SurveyMovesResponse { Report = await SurveyAsync(request, context.CancellationToken) };
    }

    private static (MarkType Type, PeerId Peer) Read(V1.PlacementOrder? order) => order switch
    {
        { Type: V1.OrderType.Drain or V1.OrderType.Maintenance, Peer.IsEmpty: false } => ((MarkType)order.Type, order.Peer.ToPeerId()),
        { Type: V1.OrderType.Rebalance or V1.OrderType.Repair, Peer.IsEmpty: true } => ((MarkType)order.Type, default(PeerId)),
        _ => throw new ClusterException(
            ClusterErrorKind.InvalidArgument, "an order is a drain or maintenance with a peer, or a rebalance or repair without one"),
    };

    private Task<V1.MoveReport> SurveyAsync(V1.SurveyMovesRequest request, CancellationToken cancellationToken)
    {
        if (!request.Cid.IsEmpty)
        {
            return placement.Consensus.State.Contains(request.Cid.ToCid())
                ? survey.SurveyPinAsync(request.Cid.ToCid(), cancellationToken)
                : throw new ClusterException(ClusterErrorKind.NotFound, PinValidation.NotInPinset);
        }

        return Read(request.Order) switch
        {
            (MarkType.Drain, var peer) => survey.SurveyDrainAsync(peer, cancellationToken),
            (MarkType.Repair, _) => survey.SurveyRepairAsync(cancellationToken),
            (MarkType.Rebalance, _) => survey.SurveyRebalanceAsync(cancellationToken),
            _ => throw new ClusterException(ClusterErrorKind.InvalidArgument, "a maintenance moves nothing; name another order or a CID"),
        };
    }
}
