using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>Follows unfinished updates. An old version may have the only copy of the blocks that it shares with them.</summary>
/// <remarks>
/// A peer that has missed the versions between its copy and an update cannot follow them one by one. The update then names its chain in
/// place of a version, and needs all earlier versions of it. It does so only while it is listed, or a folder that changes faster than this
/// peer can follow would keep every version for good.
/// </remarks>
internal static class VersionGraph
{
    public const int MaxUpdates = 64;

    private const int MaxNeededVersions = 64;

    /// <summary>A code of the multicodec table's range for private use. With it, the name of a chain is the CID of no content.</summary>
    private const ulong ChainCodec = 0x300000;

    /// <summary>Returns the tracked versions that an item needed so far, and those that its latest record names.</summary>
    /// <param name="index">The rows.</param>
    /// <param name="before">The row of the item; null if it has none.</param>
    /// <param name="record">The record; null if the item was removed.</param>
    public static Cid[] GetNeededVersions(this IPinIndex index, TrackedPin? before, PinsetEntry? record)
    {
        if (before is not { NeededVersions.Count: > 0 } && record is null or { PinUpdate: null, Ancestry: null })
            return [];

        // The user's charge for the earlier versions has ended with the removal, so a new request must not make them stay for good.
        if (before is { InPinset: false } && record is { IsMetered: true, PinUpdate: null, Ancestry: null })
            return [];
        List<Cid> needed = [.. (before?.NeededVersions ?? []).Where(IsStillNeeded).Take(MaxNeededVersions)];
        if (record?.PinUpdate is { } source)
            needed.Add(source);
        if (record?.Ancestry is { } ancestry)
        {
            needed.Add(ancestry.Parent);
            if (ancestry.Number > 1 && before is not { HasCopy: true, IsDamaged: false } && !LeadsToCopy(ancestry.Parent))
                needed.Add(NameChain(ancestry.First));
        }

        return [.. needed.Distinct()];

        bool IsStillNeeded(Cid cid) => IsChain(cid)
            ? record is not null
            : index.Omissions is { HasAny: true, UncheckedFrom: not null } || index.TryGet(cid, out _);

        // A removed version no longer tells whether it followed a gap.
        bool LeadsToCopy(Cid cid) => index.TryGet(cid, out var parent)
            && (parent.HasHadCopy || (parent is { InPinset: true, NeededVersions.Count: > 0 } && !parent.NeededVersions.Any(IsChain)));
    }

    /// <summary>Lists the first items that name a version or its chain.</summary>
    public static IEnumerable<TrackedPin> ListNextVersions(this IPinIndex index, Cid cid) =>
        index.GetUpdates(cid, MaxUpdates).Concat(index.ListAfterGaps(cid));

    /// <summary>Lists the items that need the blocks of a version, directly or through others, the nearest first.</summary>
    public static IEnumerable<TrackedPin> ListLaterVersions(this IPinIndex index, Cid cid)
    {
        // After a rollback the versions may form a circle.
        HashSet<Cid> seen = [cid];
        var queued = new Queue<Cid>([cid]);
        while (queued.TryDequeue(out var version))
        {
            foreach (var update in index.ListNextVersions(version).Where(update => seen.Add(update.Cid)))
            {
                yield return update;
                queued.Enqueue(update.Cid);
            }
        }
    }

    /// <summary>Returns whether updates lead from a version to one that is wanted. With too many to look at, the answer is yes.</summary>
    /// <param name="index">The rows.</param>
    /// <param name="cid">The version.</param>
    /// <param name="isWanted">Tells whether a later version is in the pinset or can be restored.</param>
    /// <param name="needed">Versions known to be needed, so that a long chain is walked once. Receives further ones.</param>
    public static bool IsNeeded(this IPinIndex index, Cid cid, Func<TrackedPin, bool> isWanted, HashSet<Cid> needed)
    {
        if (index.ListAfterGaps(cid).Any())
            return true;
        var reachedFrom = new Dictionary<Cid, Cid> { [cid] = cid };
        var queued = new Stack<Cid>([cid]);
        while (queued.TryPop(out var version))
        {
            var updates = index.GetUpdates(version, MaxUpdates);
            if (needed.Contains(version) || updates.Count == MaxUpdates || updates.Any(isWanted))
            {
                for (; version != cid; version = reachedFrom[version])
                    needed.Add(version);
                return true;
            }

            foreach (var update in updates.Where(update => reachedFrom.TryAdd(update.Cid, version)))
                queued.Push(update.Cid);
        }

        return false;
    }

    private static Cid NameChain(Cid first) => Cid.CreateV1(ChainCodec, first.Multihash);

    private static bool IsChain(Cid cid) => cid.Codec == ChainCodec;

    /// <summary>Lists the later items that name a chain of a version. A chain may begin with it although it continues another.</summary>
    private static IEnumerable<TrackedPin> ListAfterGaps(this IPinIndex index, Cid cid)
    {
        var following = index.GetUpdates(NameChain(cid), MaxUpdates);
        if (!index.TryGet(cid, out var pin) || pin.Ancestry is not { } ancestry)
            return following;

        // With too many to look at, a later one may be among the rest.
        var relatives = index.GetUpdates(NameChain(ancestry.First), MaxUpdates);
        return following.Concat(relatives.Where(row => relatives.Count == MaxUpdates || !(row.Ancestry?.Number <= ancestry.Number)));
    }
}
