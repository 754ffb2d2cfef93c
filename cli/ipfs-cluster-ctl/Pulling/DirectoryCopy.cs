using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Pulling;

/// <summary>Compares a local directory with a path of a pin, or brings it up to date. For one use.</summary>
/// <param name="source">The pin.</param>
/// <param name="path">The names below its root.</param>
/// <param name="root">The full path of the directory, which is no link. It need not exist.</param>
/// <param name="state">The memory of earlier pulls into it.</param>
/// <param name="options">The options.</param>
internal sealed class DirectoryCopy(NodeSource source, string[] path, string root, CopyState state, CopyOptions options)
{
    /// <summary>The paths that were left alone, with the reasons.</summary>
    public List<(string Path, string Reason)> Problems { get; } = [];

    public PullCounts Counts { get; } = new();

    public Action OnProgress { get; init; } = static () => { };

    /// <summary>Lists the paths that differ, as changes from the pin to the directory.</summary>
    public async Task<List<FolderDifference>> DiffAsync(CancellationToken cancellationToken)
    {
        var (comparer, _, top) = await ReadTreeAsync(isDiff: true, cancellationToken);
        HashSet<CopyEntry> differing = [];
        List<FolderDifference> differences = [];
        await comparer.CompareAsync(top, source, Add, cancellationToken);

        // A directory comes directly before what is in it.
        return [.. differences.OrderBy(static each => each.Path == "." ? "" : each.Path.Replace('/', '\0'), StringComparer.Ordinal)];

        void Add(CopyEntry entry)
        {
            var differsBelow = differing.Remove(entry);
            var isShown = entry is { IsBlocked: false, Parent: null or { IsLocalDirectory: true, IsRemoteDirectory: true } };
            var difference = isShown ? Describe(entry, differsBelow) : null;
            if (difference is not null)
                differences.Add(difference);
            if (entry.Parent is not null && (difference is not null || differsBelow))
                differing.Add(entry.Parent);
        }
    }

    /// <summary>Brings the directory up to date. After a dry run, it returns the changes that it would have made.</summary>
    public async Task<List<FolderDifference>> PullAsync(CancellationToken cancellationToken)
    {
        var (comparer, tree, top) = await ReadTreeAsync(isDiff: false, cancellationToken);
        var plan = new PullPlan(comparer, state, options);
        await comparer.CompareAsync(top, source, entry => plan.Add(entry, cancellationToken), cancellationToken);
        plan.Complete();
        Counts.Surplus = plan.SurplusCount;
        if (options.IsDryRun)
            return Preview(plan);
        try
        {
            await new CopyWriter(comparer, plan, state, options, Counts) { OnProgress = OnProgress }.WriteAsync(source, cancellationToken);
        }
        finally
        {
            state.Save(tree, isComplete: !comparer.IsSingleFile || !state.HasMarks);
        }

        return [];
    }

    /// <summary>The date of a directory changes with its entries, so it is worth a line only if they have not.</summary>
    private static FolderDifference? Describe(CopyEntry entry, bool differsBelow) => entry switch
    {
        // A push skips special files too.
        { Remote: null, Local.Kind: not (FileKind.Regular or FileKind.Folder or FileKind.Symlink) } => null,
        { Remote: null } => Create(entry, DifferenceKind.Added, entry.Local!.Value.Kind),
        { Local: null } => Create(entry, DifferenceKind.Removed, entry.Remote.LocalKind),
        { IsLocalDirectory: true, IsRemoteDirectory: true, Local: { } local } =>
            entry.Remote.HasMode(local) && (differsBelow || entry.Remote.HasDate(local))
                ? null
                : Create(entry, DifferenceKind.Changed, local.Kind, attributesOnly: true),
        { HasSameContent: true, HasSameAttributes: true } => null,
        _ => Create(entry, DifferenceKind.Changed, entry.Local.Value.Kind, entry.HasSameContent),
    };

    private static FolderDifference Create(CopyEntry entry, DifferenceKind kind, FileKind type, bool attributesOnly = false) => new()
    {
        Path = entry.Parent is null ? "." : entry.Path,
        Kind = kind,
        Type = type switch { FileKind.Folder => EntryType.Directory, FileKind.Symlink => EntryType.Symlink, _ => EntryType.File },
        AttributesOnly = attributesOnly,
    };

    private List<FolderDifference> Preview(PullPlan plan)
    {
        List<FolderDifference> changes =
        [
            .. plan.Removals.Select(static entry => Create(entry, DifferenceKind.Removed, entry.Local!.Value.Kind)),
            .. plan.NewDirectories.Concat(plan.Files).Concat(plan.Links).Select(static entry =>
                Create(entry, entry.Local is null || entry.IsDirectory ? DifferenceKind.Added : DifferenceKind.Changed,
                    entry.Remote!.LocalKind)),
            .. plan.Adoptions.Where(static entry => !entry.HasSameAttributes)
                .Select(static entry => Create(entry, DifferenceKind.Changed, entry.Remote!.LocalKind, attributesOnly: true)),
        ];
        var kinds = changes.Where(static change => change.Type != EntryType.Directory).ToLookup(static change => change.Kind);
        Counts.New = kinds[DifferenceKind.Added].Count();
        Counts.Changed = kinds[DifferenceKind.Changed].Count();
        Counts.Removed = kinds[DifferenceKind.Removed].Count();
        return [.. changes.OrderBy(static change => change.Path, StringComparer.Ordinal)];
    }

    private async Task<(CopyComparer Comparer, RemoteTree Tree, RemoteNode Top)> ReadTreeAsync(
        bool isDiff, CancellationToken cancellationToken)
    {
        var tree = new RemoteTree(source, state.Store, state.Listings);
        var top = await tree.ReadAsync(path, cancellationToken)
            ?? throw new CommandException(string.Empty, $"this version has no \"{string.Join('/', path)}\". \"folder versions\" finds it.");
        var isSingleFile = top.Kind != NodeKind.Directory;
        if (isSingleFile && path.Length == 0)
            throw new CommandException(string.Empty, $"{source.Pin} is not a directory. Save it with \"get\".");
        var comparer = new CopyComparer(root, tree, state, options, (entry, reason) => Problems.Add((entry, reason)))
        {
            SingleFile = isSingleFile ? new(path[^1], IsTable: false, top) : null,
            IsDiff = isDiff,
        };
        return (comparer, tree, isSingleFile ? new(default, parent: null) { Kind = NodeKind.Directory } : top);
    }
}
