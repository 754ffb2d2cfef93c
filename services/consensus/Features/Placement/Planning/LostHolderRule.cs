using Cluster.Consensus.Census;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Decides which holders of a pin are to be replaced. Does no I/O.</summary>
internal static class LostHolderRule
{
    /// <summary>Returns the holders that were removed or have been faulty for too long. A maintenance alone replaces no holder.</summary>
    public static PeerId[] FindLost(PinCensus census, PeerId[] holders, PlacementView view)
    {
        var lost = Array.FindAll(holders, peer => view.IsRemoved(peer) || IsLost(census.GetCopy(peer), census, view));
        var areAllExpectedBack = lost.All(peer => view.InMaintenance.Contains(peer) && !view.IsRemoved(peer));
        return areAllExpectedBack ? [] : lost;
    }

    private static bool IsLost(PeerCopy copy, PinCensus census, PlacementView view) =>
        copy.IsFaulty() && CouldSucceedElsewhere(copy, census, view) && view.IsOverdue(census.Pin.Cid, copy);

    /// <summary>A fetch of content that no peer has would fail on the next holder too, unless a lack of space was the cause.</summary>
    private static bool CouldSucceedElsewhere(PeerCopy copy, PinCensus census, PlacementView view) =>
        copy.State != CopyState.Failed || copy.LacksSpace || view.HasGoodCopy(census);
}
