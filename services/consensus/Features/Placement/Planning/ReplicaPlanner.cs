using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Plans the two writes of a move. The first adds holders and names those that leave; the second removes these once all others have
/// confirmed their copies. Does no I/O.
/// </summary>
public static class ReplicaPlanner
{
    /// <summary>Returns the move that replaces lost, draining and misplaced holders if there is room; null if nothing is gained.</summary>
    public static Move? Plan(PinCensus census, PlacementView view)
    {
        var (minimum, maximum) = census.Pin.Options.Replication;
        var hasChosenHolders = minimum > 0 && maximum >= minimum;
        var mayMove = view.Repairs || IsMoving(census.Pin, view);
        if (!hasChosenHolders || !mayMove)
            return null;

        // Pings outlive a partition by some seconds, and answers return before them when it heals. So both must show a majority.
        var standing = view.Standing < census.Standing ? view.Standing : census.Standing;
        return standing == Standing.Majority
            ? ReturnRule.Plan(census, view) ?? PlanReplacement(census, view) ?? RegionReturnRule.Plan(census, view)
            : PlanTemporaryCopies(census, view, standing);
    }

    /// <summary>Returns the first write that leaves a pin on exactly the given peers.</summary>
    public static Reallocation PlanMove(Pin pin, IReadOnlyCollection<PeerId> targets) =>
        new(pin, [.. pin.GetAllocatedPeers().Union(targets)]) { LeavingPeers = [.. pin.GetAllocatedPeers().Except(targets)] };

    /// <summary>Returns the second write; null while a holder that stays has not confirmed its copy.</summary>
    public static Reallocation? PlanFinish(Pin pin, Func<PeerId, bool> hasConfirmed)
    {
        var staying = pin.GetStayingPeers();
        var hasEnoughHolders = staying.Length >= Math.Max(1, pin.Options.Replication.Minimum);
        var mayFinish = pin.LeavingPeers.Count > 0 && hasEnoughHolders && staying.All(hasConfirmed);
        return mayFinish ? new Reallocation(pin, staying) { ReplacedPeers = pin.ReplacedPeers } : null;
    }

    /// <summary>Returns whether a move of the pin has begun or a drain asks for one. Such a pin is planned even without repairs.</summary>
    private static bool IsMoving(Pin pin, PlacementView view) =>
        pin.LeavingPeers.Count > 0 || pin.GetStayingPeers().Any(view.Draining.Contains);

    /// <summary>
    /// Returns whether a move or a drain is worth replacing a dead holder of a pin that has its minimum. A temporary copy that has been cut
    /// off again is not, or a link that flaps would cause a transfer that no single outage does.
    /// </summary>
    private static bool HasUrgentMove(PinCensus census, PlacementView view) =>
        census.Pin.GetAllocatedPeers().Any(view.Draining.Contains) || census.Pin.LeavingPeers.Any(peer =>
            view.IsRemoved(peer) || !census.Pin.ReplacedPeers.Contains(peer) || census.GetCopy(peer).State != CopyState.Absent);

    /// <summary>
    /// Plans for a peer with a majority. A former holder that does not stay is named as leaving, and goes with the second write. One that
    /// failed to fetch thus stays in the record while others try, so that the same peers are not chosen in endless turns.
    /// </summary>
    private static Move? PlanReplacement(PinCensus census, PlacementView view)
    {
        var pin = census.Pin;
        var minimum = census.Count.Needed;
        var holders = pin.GetStayingPeers();
        var lost = LostHolderRule.FindLost(census, holders, view);
        var usable = holders.Except(lost).Except(view.Draining).ToArray();
        var misplaced = view.GetRule(pin).FindMisplaced(usable.OrderByDescending(peer => census.GetCopy(peer).IsGood()));
        var sound = usable.Except(misplaced).ToArray();
        var needsMove = HasUrgentMove(census, view) || misplaced.Length > 0 || sound.Length < minimum || holders.Any(view.IsRemoved);
        if (!needsMove)
            return null;

        var wanted = CountWantedHolders(census, usable, view);
        var lacksHolders = lost.Length > 0 || misplaced.Length > 0 || holders.Length < minimum;
        var reason = lacksHolders ? MoveReason.Repair : MoveReason.Drain;
        var receivers = ChooseReceivers(census, sound, wanted - sound.Length, view, reason);
        var staying = FillWithFormerHolders([.. sound, .. receivers], wanted, census, lost, misplaced, view);

        var dropped = FindDroppable(census, lost, view).Except(staying);
        PeerId[] allocations = [.. pin.GetAllocatedPeers().Except(dropped).Union(staying)];
        var away = lost.Where(peer => census.GetCopy(peer).State == CopyState.Absent && !view.IsRemoved(peer));
        return CreateMove(census, view, allocations, leaving: [.. allocations.Except(staying)], replaced: away, reason);
    }

    /// <summary>
    /// Plans for a peer without a majority, which cannot tell whether the missing holders are dead or only it is cut off. It drops no
    /// holder. It adds copies up to the minimum and names those as leaving, so they go again when the holders are back.
    /// </summary>
    private static Move? PlanTemporaryCopies(PinCensus census, PlacementView view, Standing standing)
    {
        // Without a source, a minority would try to fetch everything that the rest of the cluster holds. Half of the members still try,
        // because a cluster of two has no other way to get content back from the IPFS network.
        var isWorthFetching = standing != Standing.Minority || view.HasGoodCopy(census);
        if (!view.Repairs || !isWorthFetching)
            return null;

        var pin = census.Pin;
        var allocated = pin.GetAllocatedPeers();
        PeerId[] sound = [.. allocated.Except(LostHolderRule.FindLost(census, allocated, view))];
        var missingCopies = census.Count.Needed - sound.Length;
        var receivers = ChooseReceivers(census, sound, missingCopies, view, MoveReason.Repair);

        // The receivers are remembered, so that the next outage finds their blocks. One that adds a region would stay for good instead.
        var remembered = receivers.Where(peer => !pin.HasUserAllocations && view.SharesRegion(peer, sound.Except(pin.LeavingPeers)));
        PeerId[] leaving = [.. pin.LeavingPeers, .. receivers];
        return CreateMove(census, view, [.. allocated, .. receivers], leaving, remembered, MoveReason.Repair);
    }

    /// <summary>Returns the number of holders that the pin is to have after the move.</summary>
    private static int CountWantedHolders(PinCensus census, PeerId[] sound, PlacementView view)
    {
        // A move keeps the number of holders.
        var pin = census.Pin;
        var minimum = census.Count.Needed;
        var maximum = pin.Options.Replication.Maximum;
        if (IsMoving(pin, view))
            return Math.Clamp(pin.GetStayingPeers().Length, minimum, maximum);

        // A pin that has fallen below its minimum is allocated like a new one, up to its maximum.
        return sound.Length < minimum ? maximum : sound.Length;
    }

    /// <summary>Chooses new holders. A repair takes any copy that it can get, but a drain needs copies that count.</summary>
    private static PeerId[] ChooseReceivers(PinCensus census, PeerId[] holders, int count, PlacementView view, MoveReason reason)
    {
        var pin = census.Pin;

        // The pings of a peer can outlast its link by half a minute, or arrive by way of others. Such a peer comes last.
        var best = ChooseFrom(IsReady, MayFit, Fits);
        if (!view.Metrics.Peers.Any(IsFormerHolder))
            return best;

        // A former holder probably still has the blocks, so a link that flaps makes no bytes travel again. That must cost no region.
        // The record also names peers that held the pin long ago, so the receivers of recent repairs come first.
        var former = ChooseFrom(
            peer => view.HasReceived(pin.Cid, peer) && IsReady(peer), peer => IsFormerHolder(peer) && IsReady(peer), IsReady, MayFit, Fits);
        return former.Length >= best.Length && CountRegions(former) >= CountRegions(best) ? former : best;

        int CountRegions(PeerId[] receivers) => view.Metrics.CountRegions([.. holders, .. receivers]);

        bool IsFormerHolder(PeerId peer) => pin.ReplacedPeers.Contains(peer) || view.HasReceived(pin.Cid, peer);

        bool Fits(PeerId peer) => view.Fits(census, peer);

        bool IsReady(PeerId peer) => Fits(peer) && !census.Unanswered.Contains(peer);

        // Only a peer itself can measure what it shares with another version, or what it can free. It frees that for a pin that waits.
        bool MayFit(PeerId peer) =>
            !Fits(peer) && !census.Unanswered.Contains(peer) && (view.PeersMakeRoom || view.HoldsVersion(pin, peer));

        PeerId[] ChooseFrom(params ReadOnlySpan<Func<PeerId, bool>> tiers)
        {
            List<PeerId> chosen = [.. holders];
            foreach (var isInTier in tiers)
            {
                var more = holders.Length + count - chosen.Count;
                if (more <= 0)
                    break;
                chosen.AddRange(
                    Allocator.Choose(pin.Cid, chosen, more, view.Metrics, peer => IsCandidate(peer) && isInTier(peer), view.GetRule(pin)));
            }

            return [.. chosen.Skip(holders.Length)];
        }

        bool IsCandidate(PeerId peer) =>
            (!pin.IsAllocatedTo(peer) || IsLeavingReplacement(peer)) && view.CanReceive(peer) && IsUseful(peer);

        bool IsLeavingReplacement(PeerId peer) => pin.ReplacedPeers.Contains(peer) && census.GetCopy(peer).IsGood();

        bool IsUseful(PeerId peer) => reason == MoveReason.Repair || (view.IsReliable(peer) && !view.AreAllOlder([peer, .. holders]));
    }

    /// <summary>Returns the chosen holders, and former ones in the places for which no new holder was found.</summary>
    private static PeerId[] FillWithFormerHolders(
        PeerId[] chosen, int wanted, PinCensus census, PeerId[] lost, PeerId[] misplaced, PlacementView view)
    {
        var pin = census.Pin;
        var allocated = pin.GetAllocatedPeers();
        var members = Array.FindAll(allocated, peer => !view.IsRemoved(peer));

        // A move that finds no room is turned back to the holders with good copies. A copy in the wrong place is
        // better than none, so the rule only decides their order.
        var rule = view.GetRule(pin);
        var withGoodCopies = members.Except(view.Draining).Where(peer => census.GetCopy(peer).IsGood()).ToArray();
        var staying = FillUp(chosen, wanted, [.. rule.Extend(chosen, withGoodCopies), .. misplaced, .. withGoodCopies]);

        // Below the minimum even faulty holders stay, because they may recover. A removed one stays if it may have the only copy.
        var lastResort = view.HasGoodCopy(census) ? members : allocated;
        var bestFirst = lastResort.OrderBy(peer => rule.FindViolation(peer, staying) is not null)
            .ThenBy(peer => pin.LeavingPeers.Contains(peer)).ThenBy(peer => lost.Contains(peer));
        return FillUp(staying, census.Count.Needed, bestFirst);
    }

    private static PeerId[] FillUp(PeerId[] peers, int count, IEnumerable<PeerId> candidates) =>
        [.. peers, .. candidates.Except(peers).Take(count - peers.Length)];

    /// <summary>Returns the holders that need not wait for the second write: they are gone, and another peer has a reliable copy.</summary>
    private static PeerId[] FindDroppable(PinCensus census, PeerId[] lost, PlacementView view)
    {
        var hasReliableCopy = census.Copies.Any(copy => view.CanRelyOn(census, copy));
        return hasReliableCopy ? Array.FindAll(census.Pin.GetAllocatedPeers(), peer => view.IsRemoved(peer) || IsDead(peer)) : [];

        bool IsDead(PeerId peer) => lost.Contains(peer) && census.GetCopy(peer).State == CopyState.Absent;
    }

    /// <summary>Returns the move to the given allocations; null if the pin has them already.</summary>
    private static Move? CreateMove(
        PinCensus census, PlacementView view, PeerId[] allocations, PeerId[] leaving, IEnumerable<PeerId> replaced, MoveReason reason)
    {
        var pin = census.Pin;
        var isUnchanged = AreSamePeers(allocations, pin.GetAllocatedPeers()) && AreSamePeers(leaving, pin.LeavingPeers);
        if (isUnchanged || allocations.Length == 0)
            return null;

        var hasUncountedCopy = census.Copies.Any(static copy => copy.State == CopyState.Unknown);
        var write = new Reallocation(pin, allocations)
        {
            LeavingPeers = leaving,
            ReplacedPeers = ReturnRule.ListReplaced(pin, replaced, staying: [.. allocations.Except(leaving)]),
        };
        return new Move(write, reason, census.GetSize())
        {
            HasSource = view.HasGoodCopy(census) || hasUncountedCopy,
        };
    }

    private static bool AreSamePeers(PeerId[] first, IEnumerable<PeerId> second) => first.ToHashSet().SetEquals(second);
}
