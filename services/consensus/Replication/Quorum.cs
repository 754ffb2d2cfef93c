using Libp2p;

namespace Cluster.Consensus.Replication;

/// <summary>The peers whose majority is needed before a peer takes a copy or a pin away on its own initiative.</summary>
/// <param name="Members">The known members, whether or not they respond at present.</param>
public sealed record Quorum(IReadOnlySet<PeerId> Members)
{
    /// <summary>The smallest number of members that is more than half of them.</summary>
    public int Size => (Members.Count / 2) + 1;

    /// <summary>Returns whether the given peers include more than half of the members. The caller includes the local peer.</summary>
    public bool IsReachedBy(IEnumerable<PeerId> peers) => peers.Distinct().Count(Members.Contains) >= Size;
}
