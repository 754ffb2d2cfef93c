using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>The facts about the peers that plans are made from.</summary>
/// <param name="Metrics">Free space and regions.</param>
public sealed record PlacementView(PeerMetrics Metrics)
{
    /// <summary>Whether faulty holders are replaced. Otherwise only pins that a command has set in motion are planned.</summary>
    public bool Repairs { get; init; }

    /// <summary>The peers that are to hold nothing.</summary>
    public IReadOnlyCollection<PeerId> Draining { get; init; } = [];

    /// <summary>The peers that may be away.</summary>
    public IReadOnlyCollection<PeerId> InMaintenance { get; init; } = [];

    /// <summary>Returns whether a peer is up and the settings permit allocations to it.</summary>
    public Func<PeerId, bool> IsEligible { get; init; } = static _ => true;

    /// <summary>Returns whether a peer's confirmation lets another one release its copy.</summary>
    public Func<PeerId, bool> IsReliable { get; init; } = static _ => true;

    /// <summary>Returns whether a peer was removed from the peerset.</summary>
    public Func<PeerId, bool> IsRemoved { get; init; } = static _ => false;

    /// <summary>Returns whether a faulty copy has had its time to recover.</summary>
    public Func<Cid, PeerCopy, bool> IsOverdue { get; init; } = static (_, _) => true;

    /// <summary>Returns whether a peer may get new copies.</summary>
    public bool CanReceive(PeerId peer) =>
        Metrics.Has(peer) && IsEligible(peer) && !Draining.Contains(peer) && !InMaintenance.Contains(peer);
}
