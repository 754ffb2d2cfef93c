using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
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
        var pin = census.Pin;
        var (minimum, maximum) = pin.Options.Replication;
        var allocated = pin.Allocations ?? [];
        var holders = pin.GetStayingPeers();
        var isMoving = pin.LeavingPeers.Count > 0 || holders.Any(view.Draining.Contains);
        if (minimum <= 0 || maximum < minimum || !(isMoving || view.Repairs))
            return null;

        var hasGoodCopy = census.Copies.Any(copy => copy.IsGood() && !view.IsRemoved(copy.Peer));
        var lost = FindLost(census, holders, view, hasGoodCopy);
        var kept = holders.Except(lost).Except(view.Draining).ToList();
        if (!isMoving && kept.Count >= minimum && !holders.Any(view.IsRemoved))
            return null;

        var reason = lost.Length > 0 || holders.Length < minimum ? MoveReason.Repair : MoveReason.Drain;
        var wanted = isMoving ? Math.Clamp(holders.Length, minimum, maximum) : kept.Count < minimum ? maximum : kept.Count;
        if (kept.Count < wanted)
            kept.AddRange(Allocator.Choose(pin.Cid, [.. kept], wanted - kept.Count, view.Metrics, IsCandidate));

        // Without new holders a move is turned back. Below the minimum the former holders stay, because they may recover.
        var members = allocated.Where(peer => !view.IsRemoved(peer)).ToArray();
        Fill(kept, wanted, members.Except(view.Draining).Where(peer => census.GetCopy(peer).IsGood()));
        Fill(kept, minimum, (hasGoodCopy ? members : allocated).OrderBy(peer => pin.LeavingPeers.Contains(peer)).ThenBy(IsLost));

        // A holder that failed to fetch stays in the record while others try, so that the same peers are not chosen in turns for ever.
        PeerId[] allocations = [.. allocated.Where(peer => kept.Contains(peer) || !(hasGoodCopy && IsGone(peer))).Union(kept)];
        PeerId[] leaving = [.. allocations.Except(kept)];
        if (allocations.Length == 0 || (allocations.ToHashSet().SetEquals(allocated) && leaving.ToHashSet().SetEquals(pin.LeavingPeers)))
            return null;
        return new Move(new Reallocation(pin, allocations) { LeavingPeers = leaving }, reason, census.GetSize())
        {
            HasSource = hasGoodCopy || census.Copies.Any(static copy => copy.State == CopyState.Unknown),
        };

        bool IsCandidate(PeerId peer) =>
            !allocated.Contains(peer) && view.CanReceive(peer) && (reason == MoveReason.Repair || view.IsReliable(peer));

        bool IsLost(PeerId peer) => lost.Contains(peer);

        bool IsGone(PeerId peer) => view.IsRemoved(peer) || (IsLost(peer) && census.GetCopy(peer).State == CopyState.Absent);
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

    private static PeerId[] FindLost(PinCensus census, PeerId[] holders, PlacementView view, bool hasGoodCopy)
    {
        var lost = Array.FindAll(holders, peer => view.IsRemoved(peer) || IsLost(census.GetCopy(peer)));
        return lost.All(peer => view.InMaintenance.Contains(peer) && !view.IsRemoved(peer)) ? [] : lost;

        // Content that no peer has would fail on the next holder too, unless the disk was the cause.
        bool IsLost(PeerCopy copy) => copy.IsFaulty()
            && (copy.State != CopyState.Failed || hasGoodCopy || copy.Error.Contains("no space left", StringComparison.Ordinal))
            && view.IsOverdue(census.Pin.Cid, copy);
    }

    private static void Fill(List<PeerId> kept, int count, IEnumerable<PeerId> peers) =>
        kept.AddRange([.. peers.Except(kept).Take(count - kept.Count)]);
}
