using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Backup;

/// <summary>The contract <c>RestoreService</c>.</summary>
internal sealed class RestoreApiService(ContentRestorer restorer) : V1.RestoreService.RestoreServiceBase
{
    public override Task<V1.PlanRestoreResponse> PlanRestore(V1.PlanRestoreRequest request, ServerCallContext context) =>
        restorer.PlanAsync(request, context.CancellationToken);

    public override Task<Api.RestoreResult> CommitRestore(V1.CommitRestoreRequest request, ServerCallContext context) =>
        restorer.CommitAsync(context.GetScope(), request, context.CancellationToken);
}
