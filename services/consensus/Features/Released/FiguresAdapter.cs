using Cluster.Consensus.Figures;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Released;

/// <summary>The released contract <c>FiguresService</c>. The monitor still calls <c>GetFigures</c>.</summary>
internal sealed class FiguresAdapter(ClusterFigures figures) : FiguresService.FiguresServiceBase
{
    public override Task<GetFiguresResponse> GetFigures(GetFiguresRequest request, ServerCallContext context) =>
        figures.ReadAsync(context.CancellationToken);

    public override Task<PreviewAllocationResponse> PreviewAllocation(PreviewAllocationRequest request, ServerCallContext context) =>
        Task.FromResult(figures.PreviewAllocation(context.GetScope(), request.Options));
}
