using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Figures;

/// <summary>The contract <c>ipfscluster.v1.FiguresService</c>, from which the monitor takes its samples.</summary>
internal sealed class FiguresApiService(ClusterFigures figures) : FiguresService.FiguresServiceBase
{
    public override Task<GetFiguresResponse> GetFigures(GetFiguresRequest request, ServerCallContext context) =>
        figures.ReadAsync(context.CancellationToken);
}
