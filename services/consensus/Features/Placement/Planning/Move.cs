using Cluster.Consensus.Pinning;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Reasons for a move.</summary>
public enum MoveReason
{
    /// <summary>A holder is faulty or missing.</summary>
    Repair,

    /// <summary>A holder is being drained.</summary>
    Drain,

    /// <summary>The copies lie unevenly.</summary>
    Rebalance,
}

/// <summary>The first write of a move.</summary>
/// <param name="Write">The new allocations.</param>
/// <param name="Reason">The reason.</param>
/// <param name="Size">Bytes of the content; 0 if unknown.</param>
public sealed record Move(Reallocation Write, MoveReason Reason, long Size)
{
    /// <summary>The CID of the pin.</summary>
    public Cid Cid => Write.Stored.Cid;

    /// <summary>Whether a peer has or may have a good copy to fetch.</summary>
    public bool HasSource { get; init; } = true;

    /// <summary>The peers that become holders, and have to fetch the content.</summary>
    public IReadOnlyList<PeerId> Receivers { get; init; } = [.. Write.Allocations.Except(Write.Stored.Allocations ?? [])];

    /// <summary>The holders that go, now or with the second write.</summary>
    public IEnumerable<PeerId> Replaced => Write.Stored.GetStayingPeers().Except(Write.Result.GetStayingPeers());
}
