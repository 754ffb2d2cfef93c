using Cluster.Model;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>Reads the statuses of a peer that does not tell its position in the pinset, such as v1.1.6.</summary>
internal static class LegacyStatus
{
    /// <summary>
    /// Returns whether a status is about an earlier record than the local one. That record may have been direct, so <c>pinned</c> then
    /// says nothing about the blocks below the root.
    /// </summary>
    public static bool IsOutdated(V1.PinInfo status, Pin? record) =>
        record is { MaxDepth: not 0 } && status.Created is { Seconds: > 0 } created && created.Seconds < record.Timestamp.UnixSeconds;
}
