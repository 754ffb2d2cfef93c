using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Libp2p;
using MoveObstacle = Cluster.Contracts.Api.V1.MoveObstacle;

namespace Cluster.Consensus.Placement;

/// <summary>The progress of one pin, derived from its record and its copies alone, so that every peer can tell it.</summary>
/// <param name="Stage">The stage.</param>
/// <param name="Move">The plan of a queued move.</param>
/// <param name="Obstacle">The reason why it is blocked.</param>
public sealed record MoveStatus(MoveStage Stage, Move? Move = null, string Obstacle = "")
{
    /// <summary>Nothing is left to do. The contract has no stage for that, because reports leave such pins out.</summary>
    public static readonly MoveStatus Completed = new(MoveStage.Unspecified);

    private static readonly MoveStatus NoMajority = Block(
        "this peer reaches no majority of the known members; start the others, or drain those that are gone for good",
        MoveObstacle.NoMajority);

    /// <summary>The kind of the obstacle, if it has one.</summary>
    public MoveObstacle ObstacleType { get; init; }

    /// <summary>The peer that the obstacle concerns, if there is one.</summary>
    public PeerId ObstaclePeer { get; init; }

    /// <summary>Returns the progress of a pin in the drain of a peer, which the census and the view both name.</summary>
    public static MoveStatus FromDrain(PinCensus census, StopRisk risk, PeerId peer, PlacementView view)
    {
        if (risk == StopRisk.NothingStored && census.Count.Good == 0)
        {
            // Content that never had a copy is given to other peers if there are any, but the drain does not wait for them to find it.
            var move = ReplicaPlanner.Plan(census, view);
            if (move is { Receivers.Count: > 0 })
                return new(MoveStage.Queued, move);

            // The peer has yet to vouch for a user's request and be dropped. If it stopped before, the request would count as lost.
            var mustVouch = census is { IsMovingRequest: true, Standing: Standing.Majority } && census.Pin.LeavingPeers.Contains(peer);
            return mustVouch && census.Pin.GetStayingPeers().Length > 0 ? new(MoveStage.Confirming) : Completed;
        }

        if (census.Pin.IsOnAllPeers)
        {
            var staying = census.Copies.Where(copy => view.IsReliable(copy.Peer) && !view.Draining.Contains(copy.Peer));
            var isFetching = staying.Any(CopyFacts.IsPending);
            return isFetching ? new(MoveStage.Fetching) : FromRisk(census, risk, peer);
        }

        return census.Count.IsOnLeaving ? FromMoveOff(census, peer, view) : FromRisk(census, risk, peer);
    }

    /// <summary>Returns the status of a pin that a draining peer may have the only copy of, while that peer does not answer.</summary>
    public static MoveStatus FromSilence(PeerId peer) =>
        Block($"{peer} or its IPFS daemon does not answer and may have the only copy; start it, or unpin the content to give it up");

    /// <summary>Returns the progress of a pin in a repair, which is completed with the minimum of good copies.</summary>
    public static MoveStatus FromRepair(PinCensus census, PlacementView view)
    {
        if (census.Count.Health == PinHealth.Pending && !census.Count.HasFault)
            return Completed;
        if (census.Pin.IsOnAllPeers)
            return FromRepairOnAllPeers(census, view);
        var status = FromMove(census, view);
        if (census.Count.BreaksRule)
            return status == Completed ? NoRoom(census, view) : status;
        return status.Stage == MoveStage.Queued ? status
            : census.Count.Good >= census.Count.Needed ? Completed
            : status.Stage is MoveStage.Fetching or MoveStage.Blocked ? status : NoRoom(census, view);
    }

    /// <summary>Returns the progress of a pin towards the holders that stay.</summary>
    public static MoveStatus FromMove(PinCensus census, PlacementView view)
    {
        if (census.Copies.Count > 0 && census.Copies.All(CopyFacts.IsFaulty))
            return census.Count.AwaitsSpareCopy ? new(MoveStage.Fetching) : NoSource(census);
        if (ReplicaPlanner.Plan(census, view) is { } move)
            return new(MoveStage.Queued, move);
        if (census.Standing != Standing.Majority && NeedsMajority(census, view))
            return NoMajority;
        var staying = Array.ConvertAll(census.Pin.GetStayingPeers(), peer => census.GetCopy(peer));
        if (staying.Any(CopyFacts.IsPending))
            return new(MoveStage.Fetching);
        var isMoving = census.Pin.LeavingPeers.Count > 0;
        if (staying.FirstOrDefault(CopyFacts.IsFaulty) is { } faulty && (isMoving || staying.Count(CopyFacts.IsGood) < census.Count.Needed))
        {
            return LacksRoom(census, view) && !view.InMaintenance.Contains(faulty.Peer)
                ? NoRoom(census, view)
                : FromFault(
                    faulty, view, $"a holder is not replaced ({Describe(faulty)}); add a peer with free capacity, or ask for fewer copies");
        }

        return isMoving ? new(MoveStage.Confirming) : Completed;
    }

    /// <summary>Returns whether the peers that could take a copy of a pin are all too full for it.</summary>
    public static bool LacksRoom(PinCensus census, PlacementView view)
    {
        var rule = view.GetRule(census.Pin);
        PeerId[] sound = [.. census.Pin.GetStayingPeers().Except(view.Draining).Where(peer => !census.GetCopy(peer).IsFaulty())];
        PeerId[] others = [.. view.Metrics.Peers.Except(census.Pin.GetAllocatedPeers()).Where(view.CanReceive)];
        var admitted = Array.FindAll(others, peer => rule.Admits(peer, sound));
        return admitted.Length > 0 && !admitted.Any(peer => view.Fits(census, peer));
    }

    /// <summary>No peer can take the place of another for such a pin, so each faulty copy blocks its repair.</summary>
    private static MoveStatus FromRepairOnAllPeers(PinCensus census, PlacementView view)
    {
        if (census.Count.Good >= census.Count.Needed)
            return Completed;
        if (census.Copies.FirstOrDefault(CopyFacts.IsFaulty) is not { } faulty)
            return census.Copies.Any(CopyFacts.IsPending) ? new(MoveStage.Fetching) : Completed;
        var advice = faulty.State == CopyState.Absent ? "wait for that peer or start it" : "fix that peer";
        var text = $"the pin belongs on every peer, but a peer has no copy ({Describe(faulty)}); {advice}, or ask for fewer copies";
        return census.Copies.All(CopyFacts.IsFaulty) ? NoSource(census) : FromFault(faulty, view, text);
    }

    /// <summary>Returns the status of a pin whose faulty holder is not replaced.</summary>
    private static MoveStatus FromFault(PeerCopy faulty, PlacementView view, string text)
    {
        if (view.InMaintenance.Contains(faulty.Peer))
            return Block($"{faulty.Peer} is in maintenance; start it, or cancel the maintenance", MoveObstacle.Maintenance, faulty.Peer);
        var type = faulty.State == CopyState.Absent ? MoveObstacle.HolderAway
            : faulty.LacksSpace ? MoveObstacle.HolderFull
            : MoveObstacle.HolderFaulty;
        return Block(text, type, faulty.Peer);
    }

    /// <summary>Returns the progress of a pin that no move takes off the draining peer, so that only the other copies matter.</summary>
    private static MoveStatus FromRisk(PinCensus census, StopRisk risk, PeerId peer) => risk switch
    {
        StopRisk.LastCopy when census.Copies.FirstOrDefault(copy => copy.Peer != peer && copy.IsFaulty()) is { } faulty =>
            Block($"no other peer has a reliable copy ({Describe(faulty)})"),
        StopRisk.LastCopy => Block("no other peer has a reliable copy; those on draining peers and peers in maintenance do not count"),
        StopRisk.Verifying => new(MoveStage.Confirming),
        _ => Completed,
    };

    /// <summary>Returns the progress of a pin that is allocated to the draining peer or is retained by it.</summary>
    private static MoveStatus FromMoveOff(PinCensus census, PeerId peer, PlacementView view)
    {
        var status = FromMove(census, view);
        if (status.Stage == MoveStage.Blocked || status.Move is { Receivers.Count: > 0 })
            return status;
        if ((status.Move?.Write.Result ?? census.Pin).GetStayingPeers().Contains(peer))
        {
            var awaitsOtherCopy = status.Stage == MoveStage.Fetching && census.Count.LosesLastCopy && census.Copies.Count > 1;
            return awaitsOtherCopy ? status : NoRoom(census, view);
        }

        if (status != Completed)
            return status;
        return census.Count.GoodElsewhere < census.Count.Needed
            ? Block("too few other holders count: they are untrusted, draining or in maintenance, or they share an IPFS daemon")
            : new(MoveStage.Releasing);
    }

    private static bool NeedsMajority(PinCensus census, PlacementView view) => census.Pin.LeavingPeers.Count > 0
        || census.Pin.GetStayingPeers().Any(peer => view.Draining.Contains(peer) || census.GetCopy(peer).State == CopyState.Absent);

    private static MoveStatus NoSource(PinCensus census) =>
        Block($"no peer has a good copy ({Describe(census.Copies[0])})", MoveObstacle.NoSource);

    private static MoveStatus NoRoom(PinCensus census, PlacementView view)
    {
        if (LacksRoom(census, view))
        {
            const string Advice = "free space with \"ipfs gc\", raise Datastore.StorageMax, or add a peer";
            return Block($"no other peer has free capacity for its {census.GetSize()} bytes; {Advice}", MoveObstacle.NoRoom);
        }

        PeerId[] others = [.. view.Metrics.Peers.Except(census.Pin.GetAllocatedPeers()).Where(view.CanReceive)];
        if (others.Length > 0 && view.AreAllOlder(others.Concat(census.Pin.GetStayingPeers().Except(view.Draining))))
            return Block("it would be only on peers of IPFS Cluster v1.1.6, which could lose it; upgrade one of them", MoveObstacle.NoPeer);

        const string RuleAdvice = "add such a peer, change the rule or lower the replication factor";
        return view.GetRule(census.Pin) is { IsNone: false } rule
            ? Block($"no other peer can take a copy under the rule \"{rule}\"; {RuleAdvice}", MoveObstacle.Rule)
            : Block("no other peer can take a copy; add a peer or lower the replication factor", MoveObstacle.NoPeer);
    }

    private static MoveStatus Block(string obstacle, MoveObstacle type = MoveObstacle.Unspecified, PeerId peer = default) =>
        new(MoveStage.Blocked, Obstacle: obstacle) { ObstacleType = type, ObstaclePeer = peer };

    private static string Describe(PeerCopy copy) => $"{copy.Peer}: {copy.Error.ReplaceLineEndings(" ")}";
}
