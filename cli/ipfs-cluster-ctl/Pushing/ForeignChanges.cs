using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>The paths that others have changed since the last push. They come from the history, so they need no cache. No I/O.</summary>
internal sealed class ForeignChanges
{
    private readonly Dictionary<string, FolderVersion> _changed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, FolderVersion> _above = new(StringComparer.Ordinal);
    private HashSet<string>? _remaining;

    public static ForeignChanges None => new();

    /// <summary>Whether the history has no push of this client to start from. Every stored entry then counts as foreign.</summary>
    public bool IsFirstPush { get; private init; }

    /// <summary>
    /// Returns the source of a version that keeps a foreign change because the local path could not be read. Such a version is the
    /// client's own, but does not count as its last push, so the change remains protected.
    /// </summary>
    public static string GetPartialSource(string source) => source + "partial";

    /// <summary>Returns the changes since the client's last push.</summary>
    /// <param name="versions">The history, the newest version first. It need not go on after the client's last push.</param>
    /// <param name="source">The text that the client's versions have.</param>
    public static ForeignChanges FromHistory(List<FolderVersion> versions, string source)
    {
        var last = versions.FindIndex(version => version.PushSource == source);
        var changes = new ForeignChanges { IsFirstPush = last < 0 };
        if (last < 0 || versions[last].Cid == versions[0].Cid)
            return changes;
        foreach (var version in versions.Take(last).Where(version => version.PushSource != GetPartialSource(source)))
        {
            foreach (var changed in version.Paths)
                changes.Add(changed, version);
        }

        return changes;
    }

    /// <summary>Notes that only the changes at some paths and below them are left, because a forced push has undone the others.</summary>
    public void LimitTo(IEnumerable<string> paths) => _remaining = [.. paths];

    /// <summary>Returns whether a change at a path of the folder would undo the work of others.</summary>
    public bool IsUndone(string path, DifferenceKind kind) => (IsFirstPush ? kind != DifferenceKind.Added : FindVersion(path) is not null)
        && (_remaining is null || FolderPaths.ListWithParents(path).Any(_remaining.Contains));

    /// <summary>Returns the newest foreign version that has changed a path of the folder; null if none is known.</summary>
    public FolderVersion? FindVersion(string path) => _changed.Count == 0
        ? null
        : FolderPaths.ListWithParents(path).Select(each => _changed.GetValueOrDefault(each)).Append(_above.GetValueOrDefault(path))
            .OfType<FolderVersion>().MaxBy(static version => version.Number);

    private void Add(string path, FolderVersion version)
    {
        _changed.TryAdd(path, version);
        foreach (var parent in FolderPaths.ListWithParents(path))
            _above.TryAdd(parent, version);
    }
}
