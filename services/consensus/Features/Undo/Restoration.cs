using Cluster.Model;

namespace Cluster.Consensus.Undo;

/// <summary>The removal of one content, with the plan that undoes it.</summary>
/// <param name="Plan">What a restore writes.</param>
/// <param name="Pin">The pin that clients are shown: the removed one, or that of the user to whom the restore is confined.</param>
/// <param name="RemovedAt">The time at which this peer applied the removal.</param>
public sealed record Restoration(RestorePlan Plan, Pin Pin, DateTimeOffset RemovedAt)
{
    /// <summary>Whether the content has stayed in the pinset, so that only requests were removed.</summary>
    public bool IsStillPinned { get; init; }

    /// <summary>Whether it was skipped because it exceeds the limits of the user who restores it.</summary>
    public bool IsOverQuota { get; init; }
}
