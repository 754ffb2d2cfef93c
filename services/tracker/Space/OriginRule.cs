using Cluster.Contracts.V1;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Index;
using Google.Protobuf;

namespace Cluster.Tracker.Space;

/// <summary>
/// Decides what the stored origin of a store still says. It holds for one store and one life of the pinset, and it is lost with the index,
/// so the loss of any record leads to a new look at the store. So do blocks that are newer than the records. Does no I/O.
/// </summary>
public static class OriginRule
{
    /// <summary>Returns the peer ID of the IPFS daemon for which an origin holds; null if the store must be inspected anyway.</summary>
    /// <param name="origin">The stored origin.</param>
    /// <param name="marks">The present marks of the blocks.</param>
    /// <param name="epoch">The present epoch of the pinset; empty if it has not been read.</param>
    public static string? GetKnownId(StoreOrigin? origin, string marks, ByteString epoch) =>
        origin is { IsOutdated: false } && origin.Marks == marks && (epoch.IsEmpty || origin.Epoch.IsEmpty || origin.Epoch == epoch)
            ? origin.IpfsId
            : null;

    /// <summary>
    /// Returns whether an operator's order may collect the old blocks without a permission. That holds for those that a peer has found at
    /// its first start beside the operator's own IPFS daemon, as long as it has that store and those records.
    /// </summary>
    public static bool NeedsNoPermission(SpaceRecord record, TrackerOptions options) =>
        record.Origin is { IsFirst: true, Epoch: { IsEmpty: false } epoch } && epoch == record.FirstEpoch
        && options.MinRetention <= TimeSpan.Zero;

    /// <summary>Returns whether the last offer is due, which also covers the pins that are younger than the records.</summary>
    public static bool IsLastOfferDue(StoreOrigin origin) => origin is { IsAllowed: true } or { IsOrdered: true, AdmitsOrders: false };

    /// <summary>
    /// Returns the origin for an index without a list, which is null unless an earlier release has used it. A peer that was collecting
    /// garbage goes on doing so, and one that was holding back waits for its operator.
    /// </summary>
    /// <param name="position">The index's position in the pinset.</param>
    /// <param name="store">The store that the index describes.</param>
    /// <param name="retainedFor">The time for which the tracker has run with a minimum retention.</param>
    /// <param name="options">The settings.</param>
    /// <param name="now">The time of day.</param>
    public static StoreOrigin? Upgrade(
        WatchPosition position, KnownStore store, TimeSpan retainedFor, TrackerOptions options, DateTimeOffset now)
    {
        var (ipfsId, marks) = store.Id.Split(' ', 2) is [var id, var rest] ? (id, rest) : ("", options.StoreMarks);
        return position.Sequence == 0 || marks != options.StoreMarks ? null : new()
        {
            IpfsId = ipfsId,
            Marks = options.BlockMarks,
            Epoch = ByteString.CopyFrom(position.Epoch.Span),
            HasOldBlocks = options.WereCollectionsWithheld || retainedFor < options.MinRetention,
            IsProvisional = true,
            FoundMs = -(long)retainedFor.TotalMilliseconds,
            FoundTime = now.ToUnixTimeSeconds(),
        };
    }

    /// <summary>Completes the origin of an upgrade. The earlier release also held back on a peer that had never met its cluster.</summary>
    public static void CompleteUpgrade(StoreOrigin? origin, PinsetSource source)
    {
        if (origin is { IsProvisional: true })
        {
            origin.IsProvisional = false;
            origin.HasOldBlocks = origin.HasOldBlocks || source == PinsetSource.NotJoined;
        }
    }
}
