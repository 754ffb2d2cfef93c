using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Decides whether a Raft cluster still accepts changes after some members have stopped. Does no I/O.</summary>
public static class MajorityRule
{
    /// <summary>Returns the reason why the peers must keep running; null if a majority stays.</summary>
    /// <param name="quorum">The members.</param>
    /// <param name="census">A census that has just been taken. A member that is silent or lags in it may be unable to vote.</param>
    /// <param name="away">The peers that are to stop, and those that may stop at any time because they are in maintenance.</param>
    public static string? FindObstacle(Quorum quorum, CensusSummary census, IEnumerable<PeerId> away)
    {
        var staying = GetStaying(quorum, census, away).Length;
        if (staying >= quorum.Size)
            return null;
        var cure = quorum.Size == quorum.Members.Count
            ? "add a member first, or use \"peers rm\" for one that leaves for good"
            : "stop fewer peers, or first bring back those that are down, lag or are in maintenance";
        return $"the cluster would refuse all changes, because Raft needs {quorum.Size} of the {quorum.Members.Count} members "
            + $"and {staying} would be left; {cure}";
    }

    /// <summary>Returns the reason why the peers must keep running as relays; null if some member still reaches a majority.</summary>
    public static string? FindSeparation(Quorum quorum, CensusSummary census, PeerId[] away, IEnumerable<Detour> detours)
    {
        var staying = GetStaying(quorum, census, away);
        var cut = detours.Where(detour => away.Contains(detour.Relay)).Select(static detour => (detour.From, detour.To)).ToHashSet();
        var hasLeader = staying.Any(leader =>
            quorum.IsReachedBy(staying.Where(peer => !cut.Contains((leader, peer)) && !cut.Contains((peer, leader)))));
        return hasLeader
            ? null
            : "the cluster would refuse all changes, because the members that stay reach each other only through one that stops; "
                + "forward the port 9096 to one of them, or add a member with a public address";
    }

    /// <summary>Returns the members that have reported in a census, except those that are away.</summary>
    public static PeerId[] GetStaying(Quorum quorum, CensusSummary census, IEnumerable<PeerId> away) =>
    [
        .. census.Peers
            .Where(static peer => peer.Presence is PeerPresence.Present or PeerPresence.Legacy or PeerPresence.IpfsDown)
            .Select(static peer => peer.Peer).Except(away).Where(quorum.Members.Contains),
    ];
}
