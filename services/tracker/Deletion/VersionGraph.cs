using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>Follows unfinished updates. An old version may have the only copy of the blocks that it shares with them.</summary>
internal static class VersionGraph
{
    public const int MaxUpdates = 64;

    private const int MaxNeededVersions = 64;

    /// <summary>Returns the tracked versions that an item needed so far, and the source of its latest update.</summary>
    public static Cid[] GetNeededVersions(this IPinIndex index, TrackedPin? before, Cid? source)
    {
        Cid[] earlier = before is { NeededVersions.Count: > 0 }
            ? [.. before.NeededVersions.Where(cid => cid != source && MayBeHeld(cid)).Take(MaxNeededVersions)]
            : [];
        return source is { } latest ? [.. earlier, latest] : earlier;

        bool MayBeHeld(Cid cid) => index.Omissions is { HasAny: true, UncheckedFrom: not null } || index.TryGet(cid, out _);
    }

    /// <summary>Lists the items that need the blocks of a version, directly or through others, the nearest first.</summary>
    public static IEnumerable<TrackedPin> ListLaterVersions(this IPinIndex index, Cid cid)
    {
        // After a rollback the versions may form a circle.
        HashSet<Cid> seen = [cid];
        var queued = new Queue<Cid>([cid]);
        while (queued.TryDequeue(out var version))
        {
            foreach (var update in index.GetUpdates(version, MaxUpdates).Where(update => seen.Add(update.Cid)))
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
}
