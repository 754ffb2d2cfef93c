using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>The paths that others have changed since the last push. They come from the history, so they need no cache. No I/O.</summary>
internal sealed class ForeignChanges
{
    private readonly Dictionary<string, FolderVersion> _changed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, FolderVersion> _above = new(StringComparer.Ordinal);

    /// <summary>Whether it is unknown what was changed. An added file is then taken for the client's own.</summary>
    private bool _isGuess;

    public static ForeignChanges None => new();

    /// <summary>
    /// Returns the changes since the client's last push. A client without one, such as a container with a new host name, continues after
    /// the last push of any client to that path. If there is none either, the push takes the folder over.
    /// </summary>
    /// <param name="versions">The history, the newest version first. It need not go on after the client's last push.</param>
    /// <param name="source">The text that the client's versions have.</param>
    /// <param name="path">The pushed path.</param>
    /// <param name="hasPushed">Whether a cache shows an earlier push, although that may have made no version.</param>
    public static ForeignChanges FromHistory(List<FolderVersion> versions, string source, string path, bool hasPushed)
    {
        var last = versions.FindIndex(version => version.PushSource == source);
        if (last < 0)
            last = versions.FindIndex(version => version.PushSource.Length > 0 && version.Paths.Any(changed => Overlap(changed, path)));
        var changes = new ForeignChanges { _isGuess = last < 0 };
        if (last < 0 && hasPushed && versions.Count > 0)
            changes.Add("", versions[0]);
        if (last < 0 || versions[last].Cid == versions[0].Cid)
            return changes;
        foreach (var version in versions.Take(last))
        {
            foreach (var changed in version.Paths)
                changes.Add(changed, version);
        }

        return changes;
    }

    /// <summary>Returns the newest version that a change at a path of the folder would undo; null if there is none.</summary>
    public FolderVersion? FindUndone(string path, DifferenceKind kind)
    {
        if (_changed.Count == 0 || (_isGuess && kind == DifferenceKind.Added))
            return null;
        return FolderPaths.ListWithParents(path).Select(each => _changed.GetValueOrDefault(each)).Append(_above.GetValueOrDefault(path))
            .OfType<FolderVersion>().MaxBy(static version => version.Number);
    }

    private static bool Overlap(string one, string other) => FolderPaths.Covers(one, other) || FolderPaths.Covers(other, one);

    private void Add(string path, FolderVersion version)
    {
        _changed.TryAdd(path, version);
        foreach (var parent in FolderPaths.ListWithParents(path))
            _above.TryAdd(parent, version);
    }
}
