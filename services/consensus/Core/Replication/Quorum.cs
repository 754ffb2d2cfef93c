using Libp2p;

namespace Cluster.Consensus.Replication;

/// <summary>The peers whose majority is needed before a peer takes a copy or a pin away on its own initiative.</summary>
/// <param name="Members">The known members, whether or not they respond at present.</param>
public sealed record Quorum(IReadOnlySet<PeerId> Members)
{
    /// <summary>The smallest number of members that is more than half of them.</summary>
    public int Size => (Members.Count / 2) + 1;

    /// <summary>Returns whether the given peers include more than half of the members. The caller includes the local peer.</summary>
    public bool IsReachedBy(IEnumerable<PeerId> peers) => GetStanding(peers) == Standing.Majority;

    /// <summary>Returns the share of the members that the given peers make up. The caller includes the local peer.</summary>
    public Standing GetStanding(IEnumerable<PeerId> peers)
    {
        var present = peers.Distinct().Count(Members.Contains);
        return present >= Size ? Standing.Majority : present * 2 == Members.Count ? Standing.Half : Standing.Minority;
    }
}

/// <summary>The share of the known members that a peer is in touch with, itself included. A greater value permits more.</summary>
public enum Standing
{
    /// <summary>Less than half. The others may be a working cluster that only this peer cannot reach.</summary>
    Minority,

    /// <summary>Exactly half, as when one of two peers is down.</summary>
    Half,

    /// <summary>More than half.</summary>
    Majority,
}
