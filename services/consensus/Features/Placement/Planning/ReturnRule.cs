using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Ends the repair of a pin whose replaced holder has come back with its copy. Does no I/O.</summary>
/// <remarks>
/// The move back needs only one write, because the peers that it drops have no copy. If one has finished meanwhile, the deletion rule
/// keeps that copy until the holders have confirmed theirs.
/// </remarks>
internal static class ReturnRule
{
    /// <summary>A replacement that has fetched this share of the content is left to finish.</summary>
    private const double NearlyDone = 0.9;

    /// <summary>Returns the <see cref="Pin.ReplacedPeers"/> after a repair: the latest ones, up to the maximum of holders.</summary>
    public static PeerId[] ListAwaited(Pin pin, IEnumerable<PeerId> away, PeerId[] staying) =>
        [.. away.Union(pin.ReplacedPeers).Except(staying).Take(pin.Options.Replication.Maximum)];

    /// <summary>Returns the move back; null if no replaced holder can take the place of an unfinished replacement.</summary>
    public static Move? Plan(PinCensus census, PlacementView view)
    {
        var pin = census.Pin;
        var candidates = pin.ReplacedPeers.Where(peer => view.IsEligible(peer) && IsReliable(census.GetCopy(peer), view)).ToArray();
        if (candidates.Length == 0)
            return null;

        var holders = pin.GetStayingPeers();
        PeerId[] unfinished =
        [
            .. holders.Select(peer => census.GetCopy(peer)).Where(copy => IsFarFromDone(copy, census.GetSize()))
                .OrderByDescending(static copy => copy.FetchedBytes).Select(static copy => copy.Peer),
        ];
        PeerId[] kept = [.. holders.Except(unfinished)];
        var rule = view.GetRule(pin);
        var admitted = rule.Extend(kept, candidates.Except(holders)).Except(kept);
        PeerId[] returning = [.. admitted.Take(pin.Options.Replication.Maximum - kept.Length)];
        if (unfinished.Length == 0 || returning.Length == 0)
            return null;

        // Other holders may still be away, and the replacements that have come furthest make up for them.
        var wanted = Math.Max(census.Count.Needed, kept.Length + returning.Length);
        PeerId[] staying = [.. rule.Extend([.. kept, .. returning], unfinished).Take(wanted)];
        PeerId[] leaving = [.. pin.LeavingPeers.Except(staying)];
        var write = new Reallocation(pin, [.. staying, .. leaving])
        {
            LeavingPeers = leaving,
            ReplacedPeers = ListAwaited(pin, away: [], staying),
        };
        return new Move(write, MoveReason.Repair, Size: 0) { Receivers = [] };
    }

    private static bool IsFarFromDone(PeerCopy copy, long size) =>
        copy.State == CopyState.Failed || (copy.State == CopyState.Waiting && (size == 0 || copy.FetchedBytes < size * NearlyDone));

    /// <summary>Judges the copy as it will be once it is allocated again, when it is neither retained nor leaving.</summary>
    private static bool IsReliable(PeerCopy copy, PlacementView view) =>
        RelianceRule.Accepts(new CopyEvidence(copy.IsGood() ? CopyState.Good : copy.State)
        {
            IsUntrusted = !view.IsReliable(copy.Peer),
            IsLeaving = view.IsRemoved(copy.Peer) || view.Draining.Contains(copy.Peer) || view.InMaintenance.Contains(copy.Peer),
        });
}
