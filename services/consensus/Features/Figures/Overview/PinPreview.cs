using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Tells whether a new pin would find its peers.</summary>
internal static class PinPreview
{
    public static PlanPinResponse ToPlan(V1.PreviewAllocationResponse preview)
    {
        var (needed, found) = (preview.Needed, preview.Peers.Count);
        var plan = new PlanPinResponse { Possible = found >= needed, Needed = needed, Available = found };
        if (plan.Possible)
            plan.Peers.Add(preview.Peers.Select(peer => peer.ToApi()));
        else
            plan.Reason = FormattableString.Invariant($"Too few peers can take a new pin: {found} of the {needed} that it needs.");
        return plan;
    }
}
