using Cluster.Consensus.Metrics;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Reads the facts that decide where copies may go: live peers, their metrics and the operators' jobs. Thread-safe.</summary>
public sealed class PlacementReader(
    PeerId localPeer, IConsensus consensus, KnownMembers knownMembers, MetricCache metrics, IPinAllocator allocator, ClusterOptions options,
    TimeProvider timeProvider)
{
    /// <summary>Bounds the search among pins of the same name.</summary>
    private const int MaxVersions = 64;

    /// <summary>Returns a job unless it has expired.</summary>
    public ClusterJob? FindJob(ClusterJobType type, PeerId peer = default) =>
        consensus.State.Jobs.Find(type, peer, timeProvider.GetUtcNow());

    /// <summary>Returns whether a drain keeps a local metric from peers that know no jobs. Tags stay: they tell the region.</summary>
    public bool IsWithheld(string metric) => options.AllocateBy.Contains(metric) && !metric.StartsWith("tag:", StringComparison.Ordinal)
        && FindJob(ClusterJobType.Drain, localPeer) is not null;

    /// <summary>Returns the peers with a valid ping, and the local one.</summary>
    public HashSet<PeerId> GetLivePeers() => [localPeer, .. metrics.Latest("ping").Select(static ping => ping.Peer)];

    /// <summary>Returns the share of the known members whose pings arrive.</summary>
    /// <remarks>In Raft mode, a leader stands for a majority.</remarks>
    public async ValueTask<Standing> GetStandingAsync(CancellationToken cancellationToken)
    {
        var quorum = await knownMembers.GetQuorumAsync(cancellationToken);
        return consensus.LacksLeader ? quorum.GetStanding(GetLivePeers()) : knownMembers.GetStanding(quorum, GetLivePeers());
    }

    /// <inheritdoc cref="PlacementView.GetRoom"/>
    public PeerRoom? GetRoom(PeerId peer) =>
        metrics.Find(peer, "freespace") is { Weight: > 0 } free ? new(free.Weight, free.Expire) : null;

    /// <summary>Returns the present view, in which every fault is overdue.</summary>
    public PlacementView CreateView() => new(allocator.GetMetrics())
    {
        Repairs = !options.DisableRepinning || FindJob(ClusterJobType.Repair) is not null,
        Draining = consensus.State.Jobs.GetPeers(ClusterJobType.Drain, timeProvider.GetUtcNow()),
        InMaintenance = consensus.State.Jobs.GetPeers(ClusterJobType.Maintenance, timeProvider.GetUtcNow()),
        IsEligible = GetLivePeers().Where(peer => allocator.IsEligible(peer) && metrics.IsServing(peer)).ToHashSet().Contains,
        IsReliable = new TrustPolicy(consensus, options).CountsCopiesOf,
        IsRemoved = peer => !consensus.IsMember(peer),
        OlderPeers = consensus.OlderPeers,
        GetRoom = GetRoom,
        HoldsVersion = HoldsVersion,
        PeersMakeRoom = options.GcInterval > TimeSpan.Zero,
    };

    /// <summary>Takes the pins from which a pin was made, and those with its name, for its versions.</summary>
    private bool HoldsVersion(Pin pin, PeerId peer)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        List<Cid> versions = [pin.Options.PinUpdate, pin.Ancestry?.Parent ?? default, pin.Ancestry?.First ?? default];
        if (pin.Options.Name.Length > 0)
        {
            using var named = snapshot.Named(pin.Options.Name);
            while (versions.Count < MaxVersions && named.MoveNext())
                versions.Add(named.Cid);
        }

        return versions.Exists(cid => cid.IsDefined && cid != pin.Cid && snapshot.Find(cid)?.IsRemoteFor(peer) == false);
    }
}
