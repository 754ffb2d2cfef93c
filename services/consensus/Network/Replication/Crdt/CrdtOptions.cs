using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Options of the replicated set, from <c>consensus.crdt</c>.</summary>
public sealed record CrdtOptions
{
    /// <summary>Whether the peer only follows, and so writes no corrections.</summary>
    public bool IsFollower { get; init; }

    /// <summary>Whether operations of all peers are accepted.</summary>
    public bool TrustAll { get; init; } = true;

    /// <summary>The trusted peers if not all are trusted.</summary>
    public IReadOnlyList<PeerId> TrustedPeers { get; init; } = [];

    /// <summary>Collecting of operations before they are written; off by default.</summary>
    public BatchingSettings Batching { get; init; } = new CrdtSection().Batching;

    /// <summary>Between two attempts to get what is missing; 0 for none.</summary>
    public TimeSpan RepairInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Interval of repeated broadcasts, with a jitter of 30 %.</summary>
    public TimeSpan RebroadcastInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Name of the metric whose publishers are the members.</summary>
    public string PeersetMetric { get; init; } = "ping";

    /// <summary>Size of the blocks that are kept; 0 for all.</summary>
    public long MaxHistoryBytes { get; init; }

    /// <summary>Interval at which old blocks are deleted. The delays before a state merge derive from it.</summary>
    public TimeSpan HistoryInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Runs the writes in place of the commit thread, so that a simulation can order them. Null in the product.</summary>
    internal Action<Action>? ScheduleWrite { get; init; }

    /// <summary>Creates the ID that stamps this peer's nodes. It must differ even between two resumptions of one virtual machine.</summary>
    internal Func<Guid> CreateWriterId { get; init; } = Guid.NewGuid;

    /// <summary>From the configuration.</summary>
    public static CrdtOptions From(CrdtSection section) => new()
    {
        TrustAll = section.TrustAll,
        TrustedPeers = section.TrustedPeers,
        Batching = section.Batching,
        RepairInterval = section.RepairInterval.ToTimeSpan(),
        RebroadcastInterval = section.RebroadcastInterval.ToTimeSpan(),
        PeersetMetric = section.PeersetMetric,
        MaxHistoryBytes = section.MaxHistoryBytes,
    };
}
