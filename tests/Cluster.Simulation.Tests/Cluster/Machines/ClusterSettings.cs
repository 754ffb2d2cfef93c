using Cluster.Consensus;
using Cluster.Consensus.CrdtReplication;
using Cluster.Model;
using Cluster.Tracker;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// The configuration of all peers in a run. Intervals are shorter than the defaults, so that a few minutes show them all.
/// </summary>
internal sealed record ClusterSettings(int Peers, int Regions, ClusterOptions Cluster, CrdtOptions Crdt, TrackerOptions Tracker)
{
    /// <summary>The number of followers beside the trusted <see cref="Peers"/>.</summary>
    public int Followers { get; init; }

    public static TimeSpan DefaultPingInterval { get; } = TimeSpan.FromSeconds(5);

    public TimeSpan PingInterval { get; init; } = DefaultPingInterval;

    /// <summary>Chooses mostly small clusters, because the cost of a run grows with the square of the size.</summary>
    public static ClusterSettings Choose(Random random) => new(
        random.OneIn(5) ? random.Pick([5, 5, 5, 6, 7]) : random.Pick([3, 3, 3, 4]),
        random.Pick([1, 1, 2, 3]),
        new ClusterOptions
        {
            DefaultReplication = random.Pick<ReplicationFactors>([ReplicationFactors.AllPeers, new(2, 2), new(2, 3)]),
            DisableRepinning = random.OneIn(3),
            AutoRebalance = random.OneIn(6),
            ConcurrentMoves = random.Pick([1, 4]),
            GcInterval = TimeSpan.FromSeconds(random.OneIn(3) ? 30 : 0),
            RepairDelay = TimeSpan.FromSeconds(15),
            StateSyncInterval = TimeSpan.FromSeconds(15),
        },
        new CrdtOptions { RebroadcastInterval = TimeSpan.FromSeconds(10), MaxHistoryBytes = random.OneIn(4) ? 1000 : 0 },
        new TrackerOptions
        {
            PinRecoverInterval = TimeSpan.FromSeconds(20),
            MaxSearchDelay = TimeSpan.FromSeconds(40),
            RecentPinAge = TimeSpan.FromSeconds(random.Pick([1, 1, 600])),
            LostPinDelay = TimeSpan.FromSeconds(10),
            ReleaseDelay = TimeSpan.FromSeconds(3),
            ConfirmationTtl = TimeSpan.FromSeconds(15),
            UnpinGrace = TimeSpan.FromSeconds(random.OneIn(4) ? 20 : 0),
        });

    /// <summary>Returns these settings with automatic collection, and with a grace that lasts as long as the users act.</summary>
    public ClusterSettings WithCollectionAndGrace() => this with
    {
        Cluster = Cluster with { GcInterval = TimeSpan.FromSeconds(30) },
        Tracker = Tracker with { UnpinGrace = TimeSpan.FromSeconds(60) },
    };

    /// <summary>Returns these settings for three trusted peers with followers, which may be the only ones to get allocations.</summary>
    public ClusterSettings WithFollowers(bool storeEverything) => this with
    {
        Peers = 3,
        Followers = storeEverything ? 3 : 2,
        Cluster = Cluster with { PinOnlyOnUntrustedPeers = storeEverything },
    };

    /// <summary>Returns these settings for three trusted peers with volunteers, which get only the pins that they choose.</summary>
    public ClusterSettings WithVolunteers() => WithFollowers(storeEverything: false) with
    {
        Cluster = Cluster with { PinOnlyOnTrustedPeers = true, DefaultReplication = ReplicationFactors.AllPeers },
    };

    public override string ToString() =>
        $"{Peers} peers in {Regions} regions, default factors {Cluster.DefaultReplication.Minimum}/{Cluster.DefaultReplication.Maximum}, "
        + $"disable_repinning {Cluster.DisableRepinning}, auto_rebalance {Cluster.AutoRebalance}, "
        + (Followers > 0 ? $"{Followers} followers, pin_only_on_untrusted_peers {Cluster.PinOnlyOnUntrustedPeers}, " : string.Empty)
        + $"max_history_bytes {Crdt.MaxHistoryBytes}, unpin_grace {Tracker.UnpinGrace.TotalSeconds} s";
}
