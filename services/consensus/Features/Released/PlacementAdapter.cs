using Cluster.Consensus.Placement;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Released;

/// <summary>The released contract <c>PlacementService</c>.</summary>
internal sealed class PlacementAdapter(JobRequests jobs) : PlacementService.PlacementServiceBase
{
    public override Task<StartOrderResponse> StartOrder(StartOrderRequest request, ServerCallContext context) =>
        jobs.StartAsync(request, context.CancellationToken);

    public override Task<CancelOrderResponse> CancelOrder(CancelOrderRequest request, ServerCallContext context) =>
        jobs.CancelAsync(request, context.CancellationToken);

    public override Task<ListOrdersResponse> ListOrders(ListOrdersRequest request, ServerCallContext context) =>
        jobs.ListAsync(request, context.CancellationToken);

    public override Task<MovePinResponse> MovePin(MovePinRequest request, ServerCallContext context) =>
        jobs.MoveAsync(request, context.CancellationToken);

    public override async Task<SurveyMovesResponse> SurveyMoves(SurveyMovesRequest request, ServerCallContext context) =>
        new() { Report = await jobs.SurveyAsync(request, context.CancellationToken) };
}
