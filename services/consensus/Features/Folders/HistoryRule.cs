using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>The decisions that follow from the order of a folder's versions. No I/O.</summary>
internal static class HistoryRule
{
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

    /// <summary>Returns the paths that a head has changed since it parted from another, and the directories of its purged ones.</summary>
    public static (List<string> Paths, List<string> PurgedDirectories) ListOwnChanges(
        FolderHistory history, FolderVersion head, FolderVersion other, int maxLength)
    {
        var own = ListAncestors(history, head).Except(ListAncestors(history, other)).Select(history.FindById).ToList();
        var purged = own.SelectMany(static version => version?.PurgedDirectories ?? []).Distinct().ToList();

        // A record that a lost peer has taken with it may have changed anything.
        var paths = own.SelectMany(static version => version?.Paths ?? [""]);
        return purged.Sum(static directory => directory.Length + 1) <= maxLength
            ? (FolderPaths.Shorten(paths, maxLength), purged)
            : (FolderPaths.Shorten(paths.Concat(purged), maxLength), []);
    }

    /// <summary>Returns a version whose paths and message no longer mention some paths; null if they never did.</summary>
    public static FolderVersion? Erase(FolderVersion version, IReadOnlyList<string> erased, bool hasHadThem)
    {
        if (!version.CoveringPaths.Any(IsErased) && !(hasHadThem && version.Message.Length > 0))
            return null;

        // A merge must still know that an entry has gone from the directory above, but not take all its entries for changed.
        var above = version.CoveringPaths.Select(FindErased).OfType<string>().Select(FolderPaths.GetParent);
        return version with
        {
            Paths = [.. version.Paths.Where(path => !IsErased(path))],
            PurgedDirectories = [.. version.PurgedDirectories.Union(above).Where(directory => !IsErased(directory))],
            Message = "",
        };

        string? FindErased(string path) => erased.FirstOrDefault(each => FolderPaths.Covers(each, path));

        bool IsErased(string path) => FindErased(path) is not null;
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
               where version is not { Paths: [""], PurgedDirectories: [] } || version.Message != message
               select version with { Paths = [""], PurgedDirectories = [], Message = message };
    }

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
