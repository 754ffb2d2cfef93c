using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>The cluster as the parts of placement read and change it. Thread-safe.</summary>
public sealed record PlacementContext(
    PeerId LocalPeer, IConsensus Consensus, ICopyCensus Census, IPinAllocator Allocator, MetricCache Metrics, IMovePeers Peers,
    ICopyConfirmer Confirmer, PinOperations Operations, Reallocator Reallocator, KnownMembers Members, ClusterOptions Options,
    TimeProvider Time, ILogger Logger)
{
    /// <summary>The replicated jobs of operators.</summary>
    public ClusterJobState Jobs => Consensus.State.Jobs;

    /// <summary>Returns a job unless it has expired.</summary>
    public ClusterJob? FindJob(ClusterJobType type, PeerId peer = default) => Jobs.Find(type, peer, Time.GetUtcNow());

    /// <summary>Sets or renews a job, for a time or until it is removed.</summary>
    public ValueTask SetJobAsync(ClusterJobType type, PeerId peer, TimeSpan? duration, CancellationToken cancellationToken)
    {
        var now = Time.GetUtcNow();
        var pin = new ClusterJob(type, peer) { Since = now, Until = now + duration }.ToPin();
        return Operations.WriteAsync(PinScope.All, pin.Cid, [StateOperation.Put(pin)], cancellationToken);
    }

    /// <summary>Removes a job if it exists.</summary>
    public async Task RemoveJobAsync(ClusterJobType type, PeerId peer, CancellationToken cancellationToken)
    {
        if (Jobs.All.FirstOrDefault(job => job.Type == type && job.Peer == peer) is { Cid: var cid })
            await Operations.WriteAsync(PinScope.All, cid, [StateOperation.Remove(cid)], cancellationToken);
    }

    /// <summary>Returns whether a drain keeps a local metric from peers that know no jobs. Tags stay: they tell the region.</summary>
    public bool IsWithheld(string metric) => Options.AllocateBy.Contains(metric) && !metric.StartsWith("tag:", StringComparison.Ordinal)
        && FindJob(ClusterJobType.Drain, LocalPeer) is not null;

    /// <summary>Returns the peers with a valid ping, and the local one.</summary>
    public HashSet<PeerId> GetLivePeers() => [LocalPeer, .. Metrics.Latest("ping").Select(static ping => ping.Peer)];

    /// <summary>Returns the share of the known members whose pings arrive.</summary>
    public async ValueTask<Standing> GetStandingAsync(CancellationToken cancellationToken) =>
        Members.GetStanding(await Members.GetQuorumAsync(cancellationToken), GetLivePeers());

    /// <summary>Returns the present view, in which every fault is overdue.</summary>
    public PlacementView CreateView() => new(Allocator.GetMetrics())
    {
        Repairs = !Options.DisableRepinning || FindJob(ClusterJobType.Repair) is not null,
        Draining = Jobs.GetPeers(ClusterJobType.Drain, Time.GetUtcNow()),
        InMaintenance = Jobs.GetPeers(ClusterJobType.Maintenance, Time.GetUtcNow()),
        IsEligible = GetLivePeers().Where(peer => Allocator.IsEligible(peer) && Metrics.IsServing(peer)).ToHashSet().Contains,
        IsReliable = new TrustPolicy(Consensus, Options).CountsCopiesOf,
        IsRemoved = peer => !Consensus.IsMember(peer),
    };

    /// <summary>Counts the copies of some pins, with their sizes. Those that have left the pinset are missing.</summary>
    public async Task<Dictionary<Cid, PinCensus>> CountAsync(IEnumerable<Cid> cids, CancellationToken cancellationToken)
    {
        var pins = new Dictionary<Cid, PinCensus>();
        foreach (var page in cids.Distinct().Chunk(CopyLimits.MaxCids))
            await Census.TakeAsync(new CensusQuery { Cids = page }, pin => new(pins.TryAdd(pin.Pin.Cid, pin)), cancellationToken);
        return pins;
    }

    /// <summary>Creates one check of what the stop of some peers would lose.</summary>
    public StopCheck CreateStopCheck(StopCheckOptions options) => new(Census, Confirmer, options, Time);

    /// <summary>Commits the first writes of moves; returns those that took effect.</summary>
    public async Task<List<Move>> StartAsync(List<Move> moves, CancellationToken cancellationToken)
    {
        var written = await Reallocator.CommitAsync(moves.ConvertAll(static move => move.Write), cancellationToken);
        var started = moves.IntersectBy(written.Select(static write => write.Stored.Cid), static move => move.Cid).ToList();
        foreach (var move in started)
        {
            Allocator.Reserve(move.Receivers, move.Size);
            foreach (var peer in move.Replaced)
                ClusterLog.Repinned(Logger, move.Cid, peer);
        }

        return started;
    }
}
