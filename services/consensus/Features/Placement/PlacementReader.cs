using Cluster.Consensus.Metrics;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Reads the facts that decide where copies may go: live peers, their metrics and the operators' jobs. Thread-safe.</summary>
public sealed class PlacementReader(
    PeerId localPeer, IConsensus consensus, KnownMembers knownMembers, MetricCache metrics, IPinAllocator allocator, ClusterOptions options,
    TimeProvider timeProvider)
{
    /// <summary>Returns a job unless it has expired.</summary>
    public ClusterJob? FindJob(ClusterJobType type, PeerId peer = default) =>
        consensus.State.Jobs.Find(type, peer, timeProvider.GetUtcNow());

    /// <summary>Returns whether a drain keeps a local metric from peers that know no jobs. Tags stay: they tell the region.</summary>
    public bool IsWithheld(string metric) => options.AllocateBy.Contains(metric) && !metric.StartsWith("tag:", StringComparison.Ordinal)
        && FindJob(ClusterJobType.Drain, localPeer) is not null;

    /// <summary>Returns the peers with a valid ping, and the local one.</summary>
    public HashSet<PeerId> GetLivePeers() => [localPeer, .. metrics.Latest("ping").Select(static ping => ping.Peer)];

    /// <summary>Returns the share of the known members whose pings arrive.</summary>
    public async ValueTask<Standing> GetStandingAsync(CancellationToken cancellationToken) =>
        knownMembers.GetStanding(await knownMembers.GetQuorumAsync(cancellationToken), GetLivePeers());

    /// <summary>Returns the present view, in which every fault is overdue.</summary>
    public PlacementView CreateView() => new(allocator.GetMetrics())
    {
        Repairs = !options.DisableRepinning || FindJob(ClusterJobType.Repair) is not null,
        Draining = consensus.State.Jobs.GetPeers(ClusterJobType.Drain, timeProvider.GetUtcNow()),
        InMaintenance = consensus.State.Jobs.GetPeers(ClusterJobType.Maintenance, timeProvider.GetUtcNow()),
        IsEligible = GetLivePeers().Where(peer => allocator.IsEligible(peer) && metrics.IsServing(peer)).ToHashSet().Contains,
        IsReliable = new TrustPolicy(consensus, options).CountsCopiesOf,
        IsRemoved = peer => !consensus.IsMember(peer),
    };
}
