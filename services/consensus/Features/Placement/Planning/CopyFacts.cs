using Cluster.Consensus.Census;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Lookups in a pin and its counted copies.</summary>
internal static class CopyFacts
{
    /// <summary>Bound for sizes that other peers report, so that sums do not overflow.</summary>
    private const ulong MaxSize = 1UL << 48;

    public static PeerId[] GetAllocatedPeers(this Pin pin) => [.. pin.Allocations ?? []];

    public static PeerId[] GetStayingPeers(this Pin pin) => [.. (pin.Allocations ?? []).Except(pin.LeavingPeers)];

    public static PeerCopy GetCopy(this PinCensus pin, PeerId peer) =>
        pin.Copies.FirstOrDefault(copy => copy.Peer == peer) ?? new PeerCopy(peer, CopyState.Unspecified);

    /// <summary>Returns the bytes of the content; 0 if no peer has reported them.</summary>
    public static long GetSize(this PinCensus pin) =>
        (long)Math.Min(MaxSize, pin.Copies.Select(static copy => copy.Size).DefaultIfEmpty().Max());

    /// <summary>Returns the bytes that the slowest of the waiting holders has fetched.</summary>
    public static long GetFetchedBytes(this PinCensus pin) =>
        (long)Math.Min(MaxSize, pin.Copies.Where(IsPending).Select(static copy => copy.FetchedBytes).DefaultIfEmpty().Min());

    /// <inheritdoc cref="CopyQuestions.IsReportedWhole"/>
    public static bool IsGood(this PeerCopy copy) => copy.State.IsReportedWhole();

    public static bool IsPending(this PeerCopy copy) => copy.State is CopyState.Waiting or CopyState.Unknown;

    public static bool IsFaulty(this PeerCopy copy) => copy.State is CopyState.Failed or CopyState.Damaged or CopyState.Absent;
}
