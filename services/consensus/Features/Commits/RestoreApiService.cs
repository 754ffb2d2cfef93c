using Cluster.Consensus.Backup;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Commits;

/// <summary>The contract <c>RestoreService</c>.</summary>
internal sealed class RestoreApiService(ContentRestorer restorer, SecondCopyPlanner secondCopies, ClusterOptions options)
    : V1.RestoreService.RestoreServiceBase
{
    public override async Task<V1.PlanRestoreResponse> PlanRestore(V1.PlanRestoreRequest request, ServerCallContext context)
    {
        var response = await restorer.PlanAsync(request, context.CancellationToken);
        foreach (var plan in response.Items.Where(static plan => plan.Peers.Count > 0))
        {
            var factors = new Model.ReplicationFactors(plan.Pin.Options.ReplicationFactorMin, plan.Pin.Options.ReplicationFactorMax);
            var peers = plan.Peers.Select(IdentifierMapper.ToPeerId);
            var second = await secondCopies.PlanAsync(factors, isOfUser: false, peers, context.CancellationToken);
            var promise = CopyPromise.Create(factors.Minimum, isLocal: false, isWhole: true, options.Replicas.AddRequiresMinimum, second);
            plan.Route = promise.ToRoute(plan.Peers, factors.Minimum, second);
        }

        return response;
    }
}
