using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Decides whether a Raft cluster still accepts changes after some members have stopped. Does no I/O.</summary>
public static class MajorityRule
{
    /// <summary>The number of peers that the facts of a refusal name for each reason.</summary>
    private const int MaxNamedPeers = 10;

    /// <summary>Returns the reason why the peers must keep running; null if a majority stays.</summary>
    /// <param name="quorum">The members.</param>
    /// <param name="census">A census that has just been taken. A member that is silent or lags in it may be unable to vote.</param>
    /// <param name="stopping">The peers that are to stop.</param>
    /// <param name="inMaintenance">The peers that may stop at any time.</param>
    public static ClusterException? FindObstacle(Quorum quorum, CensusSummary census, PeerId[] stopping, PeerId[] inMaintenance)
    {
        var staying = GetStaying(quorum, census, stopping.Concat(inMaintenance));
        if (staying.Length >= quorum.Size)
            return null;
        var cure = quorum.Size == quorum.Members.Count
            ? "add a member first, or use \"peers rm\" for one that leaves for good"
            : "stop fewer peers, or first bring back those that are down, lag or are in maintenance";
        var missing = quorum.Members.Except(staying).Except(stopping).Order().ToArray();
        var text = $"the cluster would refuse all changes, because Raft needs {quorum.Size} of the {quorum.Members.Count} members "
            + $"and {staying.Length} would be left; {cure}" + (missing.Length > 0 ? $": {string.Join(", ", missing)}" : "");
        var maintenance = ("maintenance", (object)ListIds(missing.Intersect(inMaintenance)));
        return new ClusterException(ClusterErrorKind.FailedPrecondition, text)
            .WithCause(ErrorCause.MajorityAtRisk, [.. ListFacts(quorum, staying.Length, missing.Except(inMaintenance)), maintenance]);
    }

    /// <summary>Returns the facts that every refusal with <see cref="ErrorCause.MajorityAtRisk"/> has.</summary>
    public static (string Name, object Value)[] ListFacts(Quorum quorum, int left, IEnumerable<PeerId> down) =>
        [("needed", quorum.Size), ("members", quorum.Members.Count), ("left", left), ("down", ListIds(down))];

    /// <summary>Returns the reason why the peers must keep running as relays; null if some member still reaches a majority.</summary>
    public static ClusterException? FindSeparation(Quorum quorum, CensusSummary census, PeerId[] away, IEnumerable<Detour> detours)
    {
        var staying = GetStaying(quorum, census, away);
        var cut = detours.Where(detour => away.Contains(detour.Relay)).Select(static detour => (detour.From, detour.To)).ToHashSet();
        var hasLeader = staying.Any(leader =>
            quorum.IsReachedBy(staying.Where(peer => !cut.Contains((leader, peer)) && !cut.Contains((peer, leader)))));
        return hasLeader ? null : new ClusterException(
            ClusterErrorKind.FailedPrecondition,
            ErrorCause.RelayNeeded,
            "the cluster would refuse all changes, because the members that stay reach each other only through one that stops; "
                + "forward the port 9096 to one of them, or add a member with a public address");
    }

    /// <summary>Returns the members that have reported in a census, except those that are away.</summary>
    public static PeerId[] GetStaying(Quorum quorum, CensusSummary census, IEnumerable<PeerId> away) =>
    [
        .. census.Peers
            .Where(static peer => peer.Presence is PeerPresence.Present or PeerPresence.Legacy or PeerPresence.IpfsDown)
            .Select(static peer => peer.Peer).Except(away).Where(quorum.Members.Contains),
    ];

    private static string ListIds(IEnumerable<PeerId> peers) => string.Join(',', peers.Take(MaxNamedPeers));
}
