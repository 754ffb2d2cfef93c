using Cluster.Model;

namespace Cluster.Consensus.Census;

/// <summary>
/// The questions about a copy that are weaker than <see cref="RelianceRule"/>. They take the holder's word, so a yes may never be the
/// only reason to give up a copy or a claim.
/// </summary>
public static class CopyQuestions
{
    /// <summary>Returns whether the holder lists a pin and knows of no damage, so that it is worth asking for the blocks.</summary>
    public static bool IsReportedWhole(this CopyState state) => state is CopyState.Good or CopyState.Retained;

    /// <summary>Returns whether the holder's status says that it is done, which is enough to show the progress of a request.</summary>
    public static bool IsReportedPinned(this TrackerStatus status) => status == TrackerStatus.Pinned;

    /// <summary>Returns whether the holder has completed a fetch at some time, which shows that the content could be found.</summary>
    public static bool WasEverWhole(this PeerCopy copy) => copy.State.IsReportedWhole() || copy.State == CopyState.Damaged || copy.Size > 0;
}
