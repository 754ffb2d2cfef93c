using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Pushing;

/// <summary>A path that a push changes.</summary>
/// <param name="Path">The path below the pushed directory.</param>
/// <param name="Kind">The way in which it changes.</param>
/// <param name="IsDirectory">Whether it is a directory. What an added or removed one contains is listed too.</param>
internal readonly record struct TreeChange(string Path, DifferenceKind Kind, bool IsDirectory);

/// <summary>Compares the stored tree with the one that has just been built. It enters only the directories whose CIDs differ.</summary>
internal sealed class TreeComparer(StoredTree stored, TreeCacheWriter built, Func<TreeChange, ValueTask> report)
{
    /// <summary>Reports the changes below a path. A directory in which only the mode or the date has changed is not one.</summary>
    public async ValueTask CompareAsync(string path, CachedEntry? old, CachedEntry? current, CancellationToken cancellationToken)
    {
        var before = old is null ? [] : await stored.ListAsync(old, path, cancellationToken);
        var after = current?.Subtree is { } subtree ? built.List(subtree) : [];
        if (before is null)
        {
            await report(new(path, DifferenceKind.Changed, IsDirectory: true));
            return;
        }

        foreach (var removed in before.Where(entry => after.Find(entry.Name) is null))
            await ReportAsync(TreePaths.Join(path, removed.Name), removed, current: null, cancellationToken);
        foreach (var entry in after)
        {
            if (before.Find(entry.Name) is var earlier && earlier?.Link.Cid != entry.Link.Cid)
                await ReportAsync(TreePaths.Join(path, entry.Name), earlier, entry, cancellationToken);
        }
    }

    private async ValueTask ReportAsync(string path, CachedEntry? old, CachedEntry? current, CancellationToken cancellationToken)
    {
        var wasDirectory = old?.Kind == FileKind.Folder;
        var isDirectory = current?.Kind == FileKind.Folder;
        if (old is not null && current is not null && wasDirectory != isDirectory)
        {
            await ReportAsync(path, old, current: null, cancellationToken);
            await ReportAsync(path, old: null, current, cancellationToken);
            return;
        }

        var kind = old is null ? DifferenceKind.Added : current is null ? DifferenceKind.Removed : DifferenceKind.Changed;
        if (!(wasDirectory && isDirectory))
            await report(new(path, kind, wasDirectory || isDirectory));
        if (wasDirectory || isDirectory)
            await CompareAsync(path, old, current, cancellationToken);
    }
}
