using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>The decisions that follow from the order of a folder's versions. No I/O.</summary>
internal static class HistoryRule
{
    /// <summary>Lists the versions that the limits end, the newest first. A folder with several heads loses none.</summary>
    public static IEnumerable<FolderVersion> ListSurplus(
        FolderHistory history, FolderLimits limits, DateTimeOffset now, Func<FolderVersion, bool> isPinned)
    {
        if (history.Heads.Count != 1 || !limits.IsSet)
            yield break;
        var followedAt = new Dictionary<string, DateTimeOffset>();
        var kept = 0;
        foreach (var version in history.Versions)
        {
            // The later of the two dates counts, so that one clock which is behind shortens nothing.
            var isFollowed = followedAt.Remove(version.Id, out var since);
            foreach (var parent in version.Parents)
                followedAt.TryAdd(parent, version.Created);
            if (version.IsDropped || !isPinned(version))
                continue;
            var isOld = limits.Age > TimeSpan.Zero && now - (since > version.Created ? since : version.Created) > limits.Age;
            var isBeyond = ++kept > limits.Versions && limits.Versions > 0;
            if (isFollowed && (isOld || isBeyond) && IsMadeByChange(version))
                yield return version;
        }
    }

    /// <summary>
    /// Returns the version to which a rollback returns by default; null if there is none. A second rollback goes further back, and not
    /// to the version that the first one has left.
    /// </summary>
    public static FolderVersion? FindPrevious(FolderHistory history, Func<FolderVersion, bool> isPinned)
    {
        var head = history.Heads[0];
        return history.Versions.Where(static version => version.Kind != FolderVersionKind.Rollback)
            .SkipWhile(version => version.Cid != head.Cid)
            .FirstOrDefault(version => version.Cid != head.Cid && isPinned(version));
    }

    /// <summary>Returns the paths that a head has changed since it parted from another.</summary>
    public static List<string> ListOwnPaths(FolderHistory history, FolderVersion head, FolderVersion other, int maxLength)
    {
        // A record that a lost peer has taken with it may have changed anything.
        var own = ListAncestors(history, head).Except(ListAncestors(history, other));
        return FolderPaths.Shorten(own.SelectMany(id => history.FindById(id)?.Paths ?? [""]), maxLength);
    }

    /// <summary>Returns a version whose paths and message no longer mention some paths; null if they never did.</summary>
    public static FolderVersion? Erase(FolderVersion version, IReadOnlyList<string> erased, bool hasHadThem)
    {
        // The directory above stays, because a merge must still know that something has changed there.
        string[] paths = [.. version.Paths.Select(path => erased.FirstOrDefault(each => FolderPaths.Covers(each, path)) is { } found
            ? FolderPaths.GetParent(found)
            : path)];
        var isUnchanged = paths.SequenceEqual(version.Paths) && !(hasHadThem && version.Message.Length > 0);
        return isUnchanged ? null : version with { Paths = [.. paths.Distinct()], Message = "" };
    }

    /// <summary>
    /// Lists the versions whose records describe a purged root, with that erased. Those with that root lose their paths and messages.
    /// Their successors lose their paths, which name what they have removed. A folder with several heads needs all paths for its merge.
    /// </summary>
    public static IEnumerable<FolderVersion> EraseContent(FolderHistory history, Cid root)
    {
        var purged = history.Versions.Where(version => version.Cid == root).Select(static version => version.Id).ToHashSet();
        return from version in history.Versions
               where history.Heads.Count == 1 && (version.Cid == root || version.Parents.Any(purged.Contains))
               let message = version.Cid == root ? "" : version.Message
               where version.Paths is not [""] || version.Message != message
               select version with { Paths = [""], Message = message };
    }

    private static bool IsMadeByChange(FolderVersion version) =>
        version is { WasPinned: false, Kind: FolderVersionKind.Change or FolderVersionKind.Rollback or FolderVersionKind.Merge };

    private static HashSet<string> ListAncestors(FolderHistory history, FolderVersion head)
    {
        HashSet<string> found = [head.Id];
        for (var open = new Stack<string>(found); open.TryPop(out var id);)
        {
            foreach (var parent in (history.FindById(id)?.Parents ?? []).Where(found.Add))
                open.Push(parent);
        }

        return found;
    }
}
