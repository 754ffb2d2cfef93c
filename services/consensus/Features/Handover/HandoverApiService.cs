using Cluster.Contracts.Api.V1;
using Grpc.Core;

namespace Cluster.Consensus.Handover;

/// <summary>The contract <c>ipfscluster.api.v1.HandoverService</c>. The gateway checks the caller's role and relays it.</summary>
internal sealed class HandoverApiService(HandoverAdministration handovers) : HandoverService.HandoverServiceBase
{
    public override Task<HandOverResponse> HandOver(HandOverRequest request, ServerCallContext context) =>
        handovers.HandOverAsync(context.GetCaller(), context.GetScope(), request, context.CancellationToken);
}
