using Cluster.Consensus.Census;
using Cluster.Model;
using Cluster.Pinset.Claims;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>Combines the tracker statuses of a content on all peers into one of the Pinning Service API.</summary>
internal static class ContentStatus
{
    /// <summary>Statuses of contents that are not simply pinned where they should be.</summary>
    internal const TrackerStatus Unfinished =
        TrackerStatus.ClusterError | TrackerStatus.PinError | TrackerStatus.UnpinError | Queued | TrackerStatus.Pinning;

    // A peer that has not begun, or is about to pin again what it lost.
    private const TrackerStatus Queued = TrackerStatus.PinQueued | TrackerStatus.UnpinQueued | TrackerStatus.Unpinning | TrackerStatus.Unpinned
        | TrackerStatus.UnexpectedlyUnpinned;

    /// <summary>
    /// Returns the state of a pin from the statuses of its holders. It is pinned with its minimum, or for factor -1 with the trusted peers, however slow
    /// the others are.
    /// </summary>
    internal static V1.PinningState GetProgress(Pin pin, IEnumerable<(TrackerStatus Status, bool IsTrusted)> holders)
    {
        var (all, trusted, pinned) = (TrackerStatus.Undefined, TrackerStatus.Undefined, 0);
        foreach (var (status, isTrusted) in holders)
        {
            all |= status;
            trusted |= isTrusted ? status : TrackerStatus.Undefined;
            pinned += status.IsReportedPinned() ? 1 : 0;
        }

        var isEnough = pin.IsOnAllPeers ? Combine(trusted) == V1.PinningState.Pinned : pinned >= Math.Max(1, pin.Options.Replication.Minimum);
        return isEnough ? V1.PinningState.Pinned : Combine(all);
    }

    /// <summary>
    /// The state for the statuses of all peers. A peer that fails does not count as long as another one holds the content or is about to: v1.1.6
    /// answers "failed" as soon as one peer of a cluster is down.
    /// </summary>
    private static V1.PinningState Combine(TrackerStatus all)
    {
        if ((all & Queued) != 0)
            return V1.PinningState.Queued;
        if ((all & TrackerStatus.Pinning) != 0)
            return V1.PinningState.Pinning;
        return (all & TrackerStatus.Pinned) != 0 ? V1.PinningState.Pinned : V1.PinningState.Failed;
    }

    /// <summary>Explains the state to people: how many peers are done, and what the others say.</summary>
    internal static string Describe(V1.GlobalPinInfo status)
    {
        if (!status.InPinset)
            return RequestStatus.Unpinned;
        var holders = status.Peers.Where(static peer => peer.Status is not (V1.TrackerStatus.Remote or V1.TrackerStatus.Sharded)).ToList();
        var pinned = holders.Count(static peer => peer.Status == V1.TrackerStatus.Pinned);
        if (pinned == holders.Count && pinned > 0)
            return string.Empty;
        var errors = holders.Where(static peer => peer.Error.Length > 0).Select(static peer => $"{peer.PeerName}: {peer.Error}").Distinct().Take(3);
        return string.Join("; ", [$"pinned by {pinned} of {holders.Count} peers", .. errors]);
    }
}
