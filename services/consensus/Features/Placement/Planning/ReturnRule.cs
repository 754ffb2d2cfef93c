using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Cancels the unfinished repair of a pin whose replaced holder has come back with its copy. Does no I/O.</summary>
/// <remarks>
/// The move back needs only one write, because the peers that it drops have no copy. If one has finished meanwhile, the deletion rule
/// keeps that copy until the holders have confirmed theirs.
/// </remarks>
internal static class ReturnRule
{
    /// <summary>A replacement that has fetched this share of the content is left to finish.</summary>
    private const double NearlyDone = 0.9;

    /// <summary>Replacements can fail in turn during one outage, and must not push the first holder out of the record.</summary>
    private const int ReplacedPerHolder = 3;

    /// <summary>Returns the <see cref="Pin.ReplacedPeers"/> after a write that replaces further peers, the latest ones first.</summary>
    public static PeerId[] ListReplaced(Pin pin, IEnumerable<PeerId> replaced, PeerId[] staying) =>
        [.. replaced.Union(pin.ReplacedPeers).Except(staying).Take(ReplacedPerHolder * pin.Options.Replication.Maximum)];

    /// <summary>Returns the move back; null if no replaced holder can take the place of an unfinished replacement.</summary>
    public static Move? Plan(PinCensus census, PlacementView view)
    {
        var pin = census.Pin;
        var candidates = pin.ReplacedPeers.Where(peer => view.IsEligible(peer) && view.MayReturn(peer) && census.GetCopy(peer).IsGood())
            .ToArray();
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
        var admitted = rule.Extend(kept, candidates.Except(holders).OrderBy(peer => view.SharesRegion(peer, kept))).Except(kept);
        PeerId[] returning = [.. admitted.Take(pin.Options.Replication.Maximum - kept.Length)];
        if (unfinished.Length == 0 || returning.Length == 0)
            return null;

        // Other holders may still be away, and the replacements that have come furthest make up for them.
        var wanted = Math.Max(census.Count.Needed, kept.Length + returning.Length);
        PeerId[] whole = [.. kept, .. returning];
        PeerId[] staying = [.. rule.Extend(whole, unfinished.OrderBy(peer => view.SharesRegion(peer, whole))).Take(wanted)];

        // A second copy in one region does not take the place of a holder that is fetching the only one of another region.
        var regions = view.Metrics.CountRegions(staying);
        var fetching = holders.Where(peer => census.GetCopy(peer).State != CopyState.Failed);
        if (regions == view.Metrics.CountRegions(kept) && regions < view.Metrics.CountRegions(fetching))
            return null;

        PeerId[] leaving = [.. pin.LeavingPeers.Except(staying)];
        var write = new Reallocation(pin, [.. staying, .. leaving])
        {
            LeavingPeers = leaving,
            ReplacedPeers = ListReplaced(pin, replaced: [], staying),
        };
        return new Move(write, MoveReason.Repair, Size: 0) { Receivers = [] };
    }

    private static bool IsFarFromDone(PeerCopy copy, long size) =>
        copy.State == CopyState.Failed || (copy.State == CopyState.Waiting && (size == 0 || copy.FetchedBytes < size * NearlyDone));
}
