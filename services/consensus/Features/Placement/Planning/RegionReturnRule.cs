using Cluster.Consensus.Census;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Gives a replaced holder its place again if that spreads the pin over more regions, however far the repair has come. Otherwise every
/// outage would empty a region for good. Does no I/O.
/// </summary>
internal static class RegionReturnRule
{
    /// <summary>Returns the move back to one replaced holder; null if none of them adds a region.</summary>
    /// <remarks>A holder that has given its copy up returns too. It usually still has the blocks, and otherwise fetches them.</remarks>
    public static Move? Plan(PinCensus census, PlacementView view)
    {
        var pin = census.Pin;
        if (pin.ReplacedPeers.Count == 0 || !view.HasGoodCopy(census))
            return null;

        foreach (var peer in pin.ReplacedPeers.Except(census.Unanswered).OrderByDescending(HasCopy))
        {
            var hasRoom = HasCopy(peer) || (view.CanReceive(peer) && view.Fits(census, peer));
            if (!hasRoom || FindHolders(pin, peer, view, HasCopy) is not { } staying)
                continue;

            // The replacement is remembered, so that the next outage finds its blocks.
            var write = ReplicaPlanner.PlanMove(pin, staying) with
            {
                ReplacedPeers = ReturnRule.ListReplaced(pin, pin.GetStayingPeers().Where(HasCopy), staying),
            };
            return HasCopy(peer)
                ? new Move(write, MoveReason.Repair, Size: 0) { Receivers = [] }
                : new Move(write, MoveReason.Repair, census.GetSize());
        }

        return null;

        bool HasCopy(PeerId peer) => census.GetCopy(peer).IsGood();
    }

    /// <summary>Returns whether a replaced holder is to get its place again, provided that it has its copy or room for one.</summary>
    public static bool Awaits(Pin pin, PeerId peer, PlacementView view) => FindHolders(pin, peer, view, static _ => true) is not null;

    /// <summary>Returns the holders after the return of a peer; null if it may not return or adds no region.</summary>
    private static PeerId[]? FindHolders(Pin pin, PeerId peer, PlacementView view, Func<PeerId, bool> hasCopy)
    {
        var holders = pin.GetStayingPeers();
        if (!view.Repairs || pin.IsOnAllPeers || !view.IsEligible(peer) || !view.MayReturn(peer) || !view.AddsRegion(peer, holders))
            return null;

        // A repair appends its receivers, so of two holders in one region the later one is the replacement.
        var spare = holders.Reverse().Where(holder => view.SharesRegion(holder, holders)).OrderBy(hasCopy);
        var choices = spare.Select(holder => Array.FindAll(holders, other => other != holder));
        if (holders.Length < pin.Options.Replication.Maximum && holders.All(holder => view.Metrics.GetRegion(holder) is not null))
            choices = choices.Append(holders);
        var rule = view.GetRule(pin);
        return choices.Where(kept => rule.Admits(peer, kept) && !view.AreAllOlder([peer, .. kept]))
            .Select(PeerId[] (kept) => [.. kept, peer]).FirstOrDefault();
    }
}
