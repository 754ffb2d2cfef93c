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
    /// <summary>Returns the move that replaces lost and draining holders as far as there is room; null if nothing can be gained.</summary>
    public static Move? Plan(PinCensus census, PlacementView view)
    {
        var (minimum, maximum) = census.Pin.Options.Replication;
        if (minimum <= 0 || maximum < minimum)
            return null;
        if (!view.Repairs && !IsMoving(census.Pin, view))
            return null;

        // Pings outlive a partition by some seconds, and answers return before them when it heals. So both must show a majority.
        var standing = view.Standing < census.Standing ? view.Standing : census.Standing;
        return standing == Standing.Majority ? PlanReplacement(census, view) : PlanTemporaryCopies(census, view, standing);
    }

    /// <summary>Returns the first write that leaves a pin on exactly the given peers.</summary>
    public static Reallocation PlanMove(Pin pin, IReadOnlyCollection<PeerId> targets) =>
        new(pin, [.. (pin.Allocations ?? []).Union(targets)]) { LeavingPeers = [.. (pin.Allocations ?? []).Except(targets)] };

    /// <summary>Returns the second write; null while a holder that stays has not confirmed its copy.</summary>
    public static Reallocation? PlanFinish(Pin pin, Func<PeerId, bool> hasConfirmed)
    {
        var staying = pin.GetStayingPeers();
        var isSafe = staying.Length >= Math.Max(1, pin.Options.Replication.Minimum) && staying.All(hasConfirmed);
        return pin.LeavingPeers.Count > 0 && isSafe ? new Reallocation(pin, staying) : null;
    }

    /// <summary>Returns whether a move of the pin has begun or a drain asks for one. Such a pin is planned even without repairs.</summary>
    private static bool IsMoving(Pin pin, PlacementView view) =>
        pin.LeavingPeers.Count > 0 || pin.GetStayingPeers().Any(view.Draining.Contains);

    /// <summary>Returns whether some member has a good copy from which new holders can fetch.</summary>
    private static bool HasGoodCopy(PinCensus census, PlacementView view) =>
        census.Copies.Any(copy => copy.IsGood() && !view.IsRemoved(copy.Peer));

    private static Move? PlanReplacement(PinCensus census, PlacementView view)
    {
        var pin = census.Pin;
        var (minimum, maximum) = pin.Options.Replication;
        var holders = pin.GetStayingPeers();
        var lost = FindLost(census, holders, view);
        var sound = holders.Except(lost).Except(view.Draining).ToArray();
        var isMoving = IsMoving(pin, view);
        if (!isMoving && sound.Length >= minimum && !holders.Any(view.IsRemoved))
            return null;

        // A move keeps the number of holders. A pin that has fallen below its minimum is allocated like a new one, up to its maximum.
        var wanted = isMoving ? Math.Clamp(holders.Length, minimum, maximum) : sound.Length < minimum ? maximum : sound.Length;
        var reason = lost.Length > 0 || holders.Length < minimum ? MoveReason.Repair : MoveReason.Drain;
        List<PeerId> staying = [.. sound, .. ChooseReceivers(pin, sound, wanted - sound.Length, view, reason)];
        KeepFormerHolders(staying, wanted, census, lost, view);

        // The other former holders are named as leaving, and go with the second write. One that failed to fetch thus stays in the record
        // while others try, so that the same peers are not chosen in endless turns. Only a holder that is gone is dropped at once.
        var hasReliableCopy = census.Copies.Any(copy => view.CanRelyOn(census, copy));
        var dropped = (pin.Allocations ?? []).Except(staying).Where(peer => hasReliableCopy && IsGone(peer));
        PeerId[] allocations = [.. (pin.Allocations ?? []).Except(dropped).Union(staying)];
        return CreateMove(census, view, allocations, [.. allocations.Except(staying)], reason);

        bool IsGone(PeerId peer) => view.IsRemoved(peer) || (lost.Contains(peer) && census.GetCopy(peer).State == CopyState.Absent);
    }

    /// <summary>
    /// Plans for a peer without a majority, which cannot tell whether the missing holders are dead or only it is cut off. It drops no
    /// holder. It adds copies up to the minimum and names those as leaving, so they go again when the holders are back.
    /// </summary>
    private static Move? PlanTemporaryCopies(PinCensus census, PlacementView view, Standing standing)
    {
        // Without a source, a minority would try to fetch everything that the rest of the cluster holds. Half of the members still try,
        // because a cluster of two has no other way to get content back from the IPFS network.
        if (!view.Repairs || (standing == Standing.Minority && !HasGoodCopy(census, view)))
            return null;
        var pin = census.Pin;
        PeerId[] allocated = [.. pin.Allocations ?? []];
        PeerId[] sound = [.. allocated.Except(FindLost(census, allocated, view))];
        var receivers = ChooseReceivers(pin, sound, pin.Options.Replication.Minimum - sound.Length, view, MoveReason.Repair);
        return CreateMove(census, view, [.. allocated, .. receivers], [.. pin.LeavingPeers, .. receivers], MoveReason.Repair);
    }

    /// <summary>Returns the holders that were removed or have been faulty for too long. A maintenance alone replaces no holder.</summary>
    private static PeerId[] FindLost(PinCensus census, PeerId[] holders, PlacementView view)
    {
        var hasGoodCopy = HasGoodCopy(census, view);
        var lost = Array.FindAll(holders, peer => view.IsRemoved(peer) || IsLost(census.GetCopy(peer)));
        return lost.All(peer => view.InMaintenance.Contains(peer) && !view.IsRemoved(peer)) ? [] : lost;

        // Content that no peer has would fail on the next holder too, unless the disk was the cause.
        bool IsLost(PeerCopy copy) => copy.IsFaulty()
            && (copy.State != CopyState.Failed || hasGoodCopy || copy.Error.Contains("no space left", StringComparison.Ordinal))
            && view.IsOverdue(census.Pin.Cid, copy);
    }

    /// <summary>Chooses new holders. A repair takes any copy that it can get, but a drain needs copies that count.</summary>
    private static PeerId[] ChooseReceivers(Pin pin, PeerId[] holders, int count, PlacementView view, MoveReason reason)
    {
        return count > 0 ? [.. Allocator.Choose(pin.Cid, holders, count, view.Metrics, IsCandidate)] : [];

        bool IsCandidate(PeerId peer) =>
            !pin.IsAllocatedTo(peer) && view.CanReceive(peer) && (reason == MoveReason.Repair || view.IsReliable(peer));
    }

    /// <summary>Fills the places for which no new holder was found with former ones.</summary>
    private static void KeepFormerHolders(List<PeerId> staying, int wanted, PinCensus census, PeerId[] lost, PlacementView view)
    {
        var pin = census.Pin;
        PeerId[] allocated = [.. pin.Allocations ?? []];
        var members = Array.FindAll(allocated, peer => !view.IsRemoved(peer));

        // A move that finds no room is turned back to the holders with good copies.
        FillUpTo(wanted, members.Except(view.Draining).Where(peer => census.GetCopy(peer).IsGood()));

        // Below the minimum even faulty holders stay, because they may recover. A removed one stays if it may have the only copy.
        var lastResort = HasGoodCopy(census, view) ? members : allocated;
        FillUpTo(pin.Options.Replication.Minimum, lastResort.OrderBy(peer => pin.LeavingPeers.Contains(peer)).ThenBy(IsLost));

        void FillUpTo(int count, IEnumerable<PeerId> peers) => staying.AddRange([.. peers.Except(staying).Take(count - staying.Count)]);

        bool IsLost(PeerId peer) => lost.Contains(peer);
    }

    /// <summary>Returns the move to the given allocations; null if the pin has them already.</summary>
    private static Move? CreateMove(PinCensus census, PlacementView view, PeerId[] allocations, PeerId[] leaving, MoveReason reason)
    {
        var pin = census.Pin;
        var isUnchanged = allocations.ToHashSet().SetEquals(pin.Allocations ?? []) && leaving.ToHashSet().SetEquals(pin.LeavingPeers);
        if (isUnchanged || allocations.Length == 0)
            return null;
        return new Move(new Reallocation(pin, allocations) { LeavingPeers = leaving }, reason, census.GetSize())
        {
            HasSource = HasGoodCopy(census, view) || census.Copies.Any(static copy => copy.State == CopyState.Unknown),
        };
    }
}
