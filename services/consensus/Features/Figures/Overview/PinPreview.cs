using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Tells whether a new pin would find its peers.</summary>
internal static class PinPreview
{
    private const int MaxNamedPeers = 5;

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

    /// <summary>Groups the peers that take no copies by their reason.</summary>
    public static IEnumerable<PlanObstacle> ListObstacles(IEnumerable<(V1.NamedPeer Peer, PeerObstacle Obstacle)> peers, bool namesPeers) =>
        from each in peers
        where each.Obstacle != PeerObstacle.Unspecified
        group each.Peer.ToApi() by each.Obstacle into same
        orderby same.Key
        select new PlanObstacle { Obstacle = same.Key, Peers = { same.Take(namesPeers ? MaxNamedPeers : 0) } };
}
