using Cluster.Consensus.Census;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Stages of a move, numbered as in <c>placement.proto</c>.</summary>
public enum MoveStage
{
    /// <summary>Nothing is left to do.</summary>
    Completed,

    /// <summary>The first write is planned.</summary>
    Queued,

    /// <summary>A new holder is fetching.</summary>
    Fetching,

    /// <summary>The new holders have the content, and have not confirmed it yet.</summary>
    Confirming,

    /// <summary>The former holder still retains its copy.</summary>
    Releasing,

    /// <summary>Waiting is not enough.</summary>
    Blocked,
}

/// <summary>The progress of one pin, derived from its record and its copies alone, so that every peer can tell it.</summary>
/// <param name="Stage">The stage.</param>
/// <param name="Move">The plan of a queued move.</param>
/// <param name="Obstacle">The reason why it is blocked.</param>
public sealed record MoveStatus(MoveStage Stage, Move? Move = null, string Obstacle = "")
{
    private static readonly MoveStatus NoRoom = Block("no other peer can take a copy; add a peer or lower the replication factor");

    /// <summary>Returns the progress of a pin in the drain of a peer, which the census and the view both name.</summary>
    public static MoveStatus FromDrain(PinCensus census, PeerId peer, PlacementView view)
    {
        if (!census.Count.IsOnLeaving)
            return new(MoveStage.Completed);
        if (census.Pin.IsOnAllPeers)
        {
            return census.Copies.Any(copy => copy.Peer != peer && copy.IsPending() && view.IsReliable(copy.Peer)) ? new(MoveStage.Fetching)
                : census.Count.LosesLastCopy ? Block("no other peer has it") : new(MoveStage.Completed);
        }

        var status = FromMove(census, view);
        if (status.Stage == MoveStage.Blocked || status.Move is { Receivers.Count: > 0 })
            return status;
        if ((status.Move?.Write.Result ?? census.Pin).GetStayingPeers().Contains(peer))
            return status.Stage == MoveStage.Fetching && census.Count.LosesLastCopy && census.Copies.Count > 1 ? status : NoRoom;
        return status.Stage != MoveStage.Completed ? status
            : census.Count.GoodElsewhere < census.Count.Needed ? Block("too few trusted peers with an IPFS daemon of their own hold it")
            : new(MoveStage.Releasing);
    }

    /// <summary>Returns the progress of a pin in a repair, which is completed with the minimum of good copies.</summary>
    public static MoveStatus FromRepair(PinCensus census, PlacementView view)
    {
        if (census.Pin.IsOnAllPeers || (census.Count.Health == PinHealth.Pending && !census.Count.HasFault))
            return new(MoveStage.Completed);
        var status = FromMove(census, view);
        return status.Stage == MoveStage.Queued ? status
            : census.Count.Good >= census.Count.Needed ? new(MoveStage.Completed)
            : status.Stage is MoveStage.Fetching or MoveStage.Blocked ? status : NoRoom;
    }

    /// <summary>Returns the progress of a pin towards the holders that stay.</summary>
    public static MoveStatus FromMove(PinCensus census, PlacementView view)
    {
        if (census.Copies.Count > 0 && census.Copies.All(CopyFacts.IsFaulty))
            return Block($"no peer has a good copy ({Describe(census.Copies[0])})");
        if (ReplicaPlanner.Plan(census, view) is { } move)
            return new(MoveStage.Queued, move);
        var staying = Array.ConvertAll(census.Pin.GetStayingPeers(), peer => census.GetCopy(peer));
        if (staying.Any(CopyFacts.IsPending))
            return new(MoveStage.Fetching);
        var isMoving = census.Pin.LeavingPeers.Count > 0;
        if (staying.FirstOrDefault(CopyFacts.IsFaulty) is { } faulty && (isMoving || staying.Count(CopyFacts.IsGood) < census.Count.Needed))
        {
            return Block(view.InMaintenance.Contains(faulty.Peer)
                ? $"{faulty.Peer} is in maintenance; start it, or cancel the maintenance"
                : $"a holder is not replaced ({Describe(faulty)})");
        }

        return new(isMoving ? MoveStage.Confirming : MoveStage.Completed);
    }

    private static MoveStatus Block(string obstacle) => new(MoveStage.Blocked, Obstacle: obstacle);

    private static string Describe(PeerCopy copy) => $"{copy.Peer}: {copy.Error.ReplaceLineEndings(" ")}";
}
