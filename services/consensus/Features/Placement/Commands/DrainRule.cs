using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Decides what the drain of one peer still needs for each pin. Under steady ingest there is always a pin whose copies are not ready, so
/// a pin that was made after the drain began holds it up only if the drained peer matters to that pin. Does no I/O.
/// </summary>
/// <param name="Peer">The drained peer.</param>
/// <param name="Since">The start of the drain.</param>
internal sealed record DrainRule(PeerId Peer, DateTimeOffset Since)
{
    /// <summary>The time of the drained peer's last ping; null while it sends pings.</summary>
    public DateTimeOffset? SilentSince { get; init; }

    /// <summary>Returns whether a pin was made after the drain began.</summary>
    public bool IsLater(Pin pin) => pin.Timestamp.UnixSeconds > Since.ToUnixTimeSeconds();

    /// <summary>Returns whether the drain waits until another peer has hashed its copy of a pin.</summary>
    public bool NeedsHash(PinCensus pin)
    {
        // A drain stays in force after its machine is gone. The pins that are added then need no hash for its sake.
        if (pin.Pin.IsOnAllPeers)
        {
            var wasAddedWithoutPeer = IsLater(pin.Pin) && pin.GetCopy(Peer).State == CopyState.Absent;
            return !wasAddedWithoutPeer;
        }

        // The move of a pin has its new copies hashed itself.
        var isMoved = pin.Count.IsOnLeaving;
        return !isMoved && !IsLater(pin.Pin);
    }

    /// <summary>Returns how far the drain is with a pin.</summary>
    /// <param name="pin">The pin with its copies.</param>
    /// <param name="risk">The harm that the pin would take if the peer stopped now.</param>
    /// <param name="isSilent">Whether the drained peer sends no pings, or its IPFS daemon is down.</param>
    /// <param name="view">The peers, with the drained one among those that are to hold nothing.</param>
    public MoveStatus GetStatus(PinCensus pin, StopRisk risk, bool isSilent, PlacementView view)
    {
        if (pin is { Standing: not Standing.Majority, StandingAfterDrains: Standing.Majority })
            return ForecastStatus(pin, risk, isSilent, view);

        // A clock that jumps ahead makes the pings of a running peer look old, so its report counts for more than their time.
        var isUnreported = pin.Count.MayBeRetained || pin.GetCopy(Peer).State == CopyState.Absent;
        var isAfterDeath = isUnreported && IsDatedAfterDeath(pin.Pin);

        // A drain stays in force long after its peer has died.
        if (isAfterDeath && IsLater(pin.Pin))
            return MoveStatus.Completed;

        // An earlier pin may only look new: users pin content again when they cannot read it, and that renews the date.
        if (isAfterDeath && risk == StopRisk.LastCopy && pin.Copies.Any(CopyFacts.IsPending))
            return new(MoveStage.Fetching);

        var mayHaveLastCopy = risk == StopRisk.LastCopy;
        var hasLostAllCopies = pin.Count is { Good: 0, Health: not PinHealth.Pending };
        if (mayHaveLastCopy && isSilent && hasLostAllCopies)
            return MoveStatus.FromSilence(Peer);

        // The peer has not told whether it retains this pin of other peers. While it is up, that is only a matter of time.
        var mayRetainUnreported = mayHaveLastCopy && !pin.Count.IsOnLeaving;
        if (mayRetainUnreported && !isSilent)
            return IsLater(pin.Pin) ? MoveStatus.Completed : new(MoveStage.Releasing);

        // A silent peer will not tell, so the pin needs a reliable copy elsewhere. Waiting helps only if one is being made.
        if (mayRetainUnreported)
            return MoveStatus.FromMove(pin, view) is var move && move != MoveStatus.Completed ? move : MoveStatus.FromSilence(Peer);

        // A later pin on all peers needs only one other copy.
        var hasOtherCopy = risk == StopRisk.None;
        if (pin.Pin.IsOnAllPeers && IsLater(pin.Pin) && hasOtherCopy)
            return MoveStatus.Completed;

        return ExplainDelay(MoveStatus.FromDrain(pin, risk, Peer, view), pin, view);
    }

    /// <summary>The plan of a report replaces a missing holder at once, but the coordinator first gives it time to come back.</summary>
    private static MoveStatus ExplainDelay(MoveStatus status, PinCensus pin, PlacementView view)
    {
        var missing = pin.Copies.FirstOrDefault(copy => copy.State == CopyState.Absent && !view.Draining.Contains(copy.Peer));
        return status.Move is { } move && missing is not null && move.Replaced.Contains(missing.Peer)
            ? status with { Obstacle = $"{missing.Peer} does not answer and gets some minutes to return; drain it too if it is gone" }
            : status;
    }

    /// <summary>The drains themselves give the majority back, so its lack blocks no pin and must not lead to the advice to drain.</summary>
    private MoveStatus ForecastStatus(PinCensus pin, StopRisk risk, bool isSilent, PlacementView view)
    {
        var status = GetStatus(pin with { Standing = Standing.Majority }, risk, isSilent, view);
        return status is { Stage: MoveStage.Queued, Obstacle: "" } && SilentSince is null
            ? status with { Obstacle = "the move needs a majority, and a drained peer that is down counts until its last ping has expired" }
            : status;
    }

    /// <summary>Returns whether a pin was written after the drained peer had died, and does not name that peer.</summary>
    private bool IsDatedAfterDeath(Pin pin) => SilentSince is { } since
        && pin.Timestamp.UnixSeconds > (since + CopyCensus.SilenceMargin).ToUnixTimeSeconds()
        && (pin.IsOnAllPeers || !pin.IsAllocatedTo(Peer));
}
