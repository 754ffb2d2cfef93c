using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>Requirements of an allocation.</summary>
/// <param name="Replication">Effective factors, with defaults applied.</param>
public sealed record AllocationRequest(ReplicationFactors Replication)
{
    /// <summary>Decides between equal peers; undefined while the root of an add is unknown.</summary>
    public Cid Cid { get; init; }

    /// <summary>The placement rule of the pin.</summary>
    public PlacementRule Rule { get; init; } = PlacementRule.None;

    /// <summary>The stored allocations of the CID; empty for a new pin and for one that was everywhere.</summary>
    public IReadOnlyList<PeerId> Current { get; init; } = [];

    /// <summary>Names the current peers that count even without the metrics to allocate by, such as full ones; null for none.</summary>
    public Func<PeerId, bool>? IsServing { get; init; }

    /// <summary>Names the peers that keep their copies but get no new ones; null for none.</summary>
    public Func<PeerId, bool>? IsClosed { get; init; }

    /// <summary>Names the peers whose IPFS daemon collects garbage. They are chosen only if no other will do; null for none.</summary>
    public Func<PeerId, bool>? IsCollecting { get; init; }

    /// <summary>Preferred peers: the user allocations. Peers without metrics are passed over.</summary>
    public IReadOnlyList<PeerId> Priority { get; init; } = [];

    /// <summary>Peers that must not be chosen, and that do not count as current: those being evacuated.</summary>
    public IReadOnlyList<PeerId> Excluded { get; init; } = [];

    /// <summary>Names the peers that may be chosen; null for all. It applies to current peers too.</summary>
    public Func<PeerId, bool>? Eligible { get; init; }
}
