using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Operations;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Monitoring;

/// <summary>Tells whether a new pin would find its peers.</summary>
internal static class PinPreview
{
    public static async Task<PlanPinResponse> PlanAsync(ServiceClients clients, V1.PinOptions options, CancellationToken cancellationToken)
    {
        var request = new V1.PreviewAllocationRequest { Options = options };
        var preview = await clients.SendAsync(clients.Figures.PreviewAllocationAsync, request, cancellationToken);
        var (needed, found) = (preview.Needed, preview.Peers.Count);
        var plan = new PlanPinResponse { Possible = found >= needed, Needed = needed, Available = found };
        if (plan.Possible)
            plan.Peers.Add(preview.Peers.Select(peer => peer.ToApi()));
        else
            plan.Reason = FormattableString.Invariant($"Too few peers can take a new pin: {found} of the {needed} that it needs.");
        return plan;
    }
}
