using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Backup;

/// <summary>The contract <c>RestoreService</c>.</summary>
internal sealed class RestoreApiService(ContentRestorer restorer, SecondCopyPlanner secondCopies) : V1.RestoreService.RestoreServiceBase
{
    public override async Task<V1.PlanRestoreResponse> PlanRestore(V1.PlanRestoreRequest request, ServerCallContext context)
    {
        var response = await restorer.PlanAsync(request, context.CancellationToken);
        foreach (var plan in response.Items.Where(static plan => plan.Peers.Count > 0))
        {
            var factors = new Model.ReplicationFactors(plan.Pin.Options.ReplicationFactorMin, plan.Pin.Options.ReplicationFactorMax);
            var peers = plan.Peers.Select(IdentifierMapper.ToPeerId);
            plan.SecondCopy = await secondCopies.PlanAsync(factors, isOfUser: false, peers, context.CancellationToken);
        }

        return response;
    }

    public override Task<Api.RestoreResult> CommitRestore(V1.CommitRestoreRequest request, ServerCallContext context) =>
        restorer.CommitAsync(context.GetScope(), request, context.CancellationToken);
}
