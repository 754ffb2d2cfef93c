namespace Ipld;

/// <summary>Paths below the root of a folder, as names with single slashes between them. The root has the empty path.</summary>
public static class FolderPaths
{
    /// <summary>Returns whether a path is an entry itself or lies below it.</summary>
    public static bool Covers(string entry, string path)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ArgumentNullException.ThrowIfNull(path);
        return entry.Length == 0 || path == entry || ImportPath.IsChild(path, entry);
    }

    /// <summary>Returns the directory that has an entry. That of the root is the root.</summary>
    public static string GetParent(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return path[..Math.Max(0, path.LastIndexOf('/'))];
    }

    /// <summary>Lists a path and the directories above it, the root last.</summary>
    public static IEnumerable<string> ListWithParents(string path)
    {
        for (; path is { Length: > 0 }; path = GetParent(path))
            yield return path;
        yield return "";
    }

    /// <summary>
    /// Returns distinct, ordered paths that cover the given ones and have a limited length together. For that, the deepest are replaced by
    /// their directories.
    /// </summary>
    public static List<string> Shorten(IEnumerable<string> paths, int maxLength)
    {
        var all = paths.ToHashSet(StringComparer.Ordinal);
        for (var length = all.Sum(Measure); length > maxLength && !all.Contains("");)
        {
            var depth = all.Max(GetDepth);
            var fullest = all.Where(path => GetDepth(path) == depth).GroupBy(GetParent, StringComparer.Ordinal)
                .OrderByDescending(static group => group.Count()).ThenBy(static group => group.Key, StringComparer.Ordinal).ToList();
            foreach (var group in fullest.TakeWhile(_ => length > maxLength))
            {
                all.ExceptWith(group);
                length += (all.Add(group.Key) ? Measure(group.Key) : 0) - group.Sum(Measure);
            }
        }

        return [.. all.Where(path => !ListWithParents(path).Skip(1).Any(all.Contains)).Order(StringComparer.Ordinal)];

        static long Measure(string path) => path.Length + 2;

        static int GetDepth(string path) => path.AsSpan().Count('/');
    }
}
