using Libp2p;
using StopReason = Cluster.Contracts.Api.V1.StopReason;

namespace Cluster.Consensus.Census;

/// <summary>The reason why a pin would lose its last reliable copy with some peers.</summary>
/// <param name="Reason">The fault of the other copy that is nearest to being reliable.</param>
/// <param name="Peer">The holder of that copy; undefined if there is none.</param>
public readonly record struct StopCause(StopReason Reason, PeerId Peer = default)
{
    /// <summary>Returns the cause for a pin that has no reliable copy outside the leaving peers.</summary>
    public static StopCause Find(PinCensus pin, IReadOnlyCollection<PeerId> leaving, IReadOnlyCollection<PeerId> inMaintenance)
    {
        // In CRDT mode a peer that is down is no member, so the census lists none of its copies of the pins on all peers.
        var unlisted = pin.Pin.IsOnAllPeers ? inMaintenance.Except(pin.Copies.Select(static copy => copy.Peer)) : [];
        return pin.Copies.Concat(unlisted.Select(static peer => new PeerCopy(peer, CopyState.Absent)))
            .Where(copy => !leaving.Contains(copy.Peer))
            .Select(copy => new StopCause(GetReason(copy.State, inMaintenance.Contains(copy.Peer)), copy.Peer))
            .DefaultIfEmpty(new(StopReason.NoOtherHolder))
            .MinBy(static cause => cause.Reason);
    }

    private static StopReason GetReason(CopyState state, bool isInMaintenance) => state switch
    {
        CopyState.Failed or CopyState.Damaged => StopReason.Faulty,
        _ when isInMaintenance => StopReason.Maintenance,
        CopyState.Waiting or CopyState.Unknown => StopReason.Fetching,
        CopyState.Absent => StopReason.Away,
        _ => StopReason.Unreliable,
    };
}
