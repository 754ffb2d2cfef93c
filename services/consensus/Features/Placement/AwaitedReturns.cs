using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Applies the coordinator's <see cref="RegionReturnRule"/> on the returning peer. Its replacements confirm their copies at once, so it
/// would otherwise give up most of its own before the coordinator has come to them. Thread-safe.
/// </summary>
internal sealed class AwaitedReturns(IPeerCalls calls, PlacementReader placement, IPinAllocator allocator, ClusterOptions options)
    : IAwaitedReturns
{
    /// <inheritdoc/>
    public IEnumerable<Pin> Filter(IEnumerable<Pin> pins)
    {
        var local = calls.LocalPeer;
        var replaced = pins.Where(pin => pin.ReplacedPeers.Contains(local)).ToList();

        // The settings of a follower do not tell whether the coordinator repairs.
        if (replaced.Count == 0 || options.FollowerMode)
            return [];

        // After a restart, the first ping of the local peer may still be missing.
        var view = placement.CreateView() with { IsEligible = allocator.IsEligible };
        if (!view.Repairs || !view.MayReturn(local))
            return [];
        return replaced.Where(pin => RegionReturnRule.Awaits(pin, local, view) || pin.GetStayingPeers().Append(local).Any(AwaitsTag));

        // The metrics of a peer arrive a moment after its connection.
        bool AwaitsTag(PeerId peer) => view.Metrics.GetRegion(peer) is null && (peer == local || calls.IsConnected(peer));
    }
}
