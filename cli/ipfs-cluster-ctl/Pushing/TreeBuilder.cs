using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>The parts with which a <see cref="TreeBuilder"/> works.</summary>
/// <param name="Top">The full path of the pushed directory.</param>
/// <param name="Format">The shape of the blocks.</param>
/// <param name="Cache">The cache of the scan; null if there is none.</param>
/// <param name="IsCacheStored">Whether the folder has exactly the tree of that cache.</param>
/// <param name="Stored">The tree that is replaced.</param>
/// <param name="Writer">Receives the new tree.</param>
/// <param name="Upload">Receives the blocks; null for a dry run.</param>
internal sealed record TreeBuilderDependencies(
    string Top, ImportOptions Format, TreeCache? Cache, bool IsCacheStored, StoredTree Stored, TreeCacheWriter Writer, PushUpload? Upload);

/// <summary>Builds the tree of a scanned directory, and reads only the files that the cluster may lack. For one use.</summary>
internal sealed class TreeBuilder(TreeBuilderDependencies parts, TimeProvider timeProvider)
{
    private readonly FileImporter _files = new(parts.Format, parts.Upload, timeProvider);

    /// <summary>The paths that could not be read, or that have changed or vanished since the scan.</summary>
    public List<PathProblem> Problems { get; } = [];

    /// <summary>Returns the top directory with its root block, which is the only new one that has not gone to the upload.</summary>
    public async Task<(CachedEntry Entry, IpldBlock Block)> BuildAsync(
        ScannedDirectory directory, string path, CancellationToken cancellationToken)
    {
        var start = parts.Writer.Position;
        var earlier = directory.Cached?.Subtree is { } subtree ? parts.Cache!.List(subtree) : [];
        List<CachedEntry> entries = new(directory.Entries.Length);
        foreach (var entry in directory.Entries)
        {
            var built = entry is { Error: null, Stamp.Kind: FileKind.Folder }
                ? await BuildChildAsync(directory.Directories.Dequeue(), path, entry.Name, cancellationToken)
                : await BuildFileAsync(entry, path, earlier.Find(entry.Name), cancellationToken);
            if (built is not null)
                entries.Add(built);
        }

        var blocks = Encode(entries, directory.Stamp);
        if (parts is { IsCacheStored: true, Upload: { } upload } && directory.Cached is { Stamp: { } stamp } cached)
        {
            // A large directory is a HAMT, of which a change leaves most tables as they were.
            upload.AddKnown(cached.Link.Cid);
            foreach (var table in blocks.Count > 1 ? Encode(earlier, stamp) : [])
                upload.AddKnown(table.Cid);
        }

        foreach (var table in blocks.SkipLast(1))
            await WriteAsync(table, cancellationToken);
        var root = new CachedEntry("", FileKind.Folder, new(blocks[^1].Cid, blocks[^1].CumulativeSize))
        {
            Stamp = directory.Stamp,
            Subtree = parts.Writer.WriteDirectory(start, entries),
        };
        return (root, blocks[^1]);
    }

    /// <summary>Returns the root of directories without attributes that have a block at a path, and nothing else.</summary>
    public async Task<IpldBlock> WrapAsync(IpldBlock block, string path, CancellationToken cancellationToken)
    {
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse())
        {
            await WriteAsync(block, cancellationToken);
            block = _files.Importer.EncodeDirectory([(name, new(block.Cid, block.CumulativeSize))], default)[^1];
        }

        return block;
    }

    private IReadOnlyList<IpldBlock> Encode(IEnumerable<CachedEntry> entries, FileStamp stamp) =>
        _files.Importer.EncodeDirectory(entries.Select(static entry => (entry.Name, entry.Link)), stamp.Attributes);

    private ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken) =>
        parts.Upload?.WriteAsync(block, cancellationToken) ?? ValueTask.CompletedTask;

    private bool IsStored(CachedEntry cached) => parts.IsCacheStored || parts.Upload?.IsKnown(cached.Link.Cid) != false;

    private async ValueTask<CachedEntry> BuildChildAsync(
        ScannedDirectory child, string parent, string name, CancellationToken cancellationToken)
    {
        if (child.IsUnchanged)
            return parts.Writer.Copy(parts.Cache!, child.Cached!) with { Name = name, Stamp = child.Stamp };
        var (entry, block) = await BuildAsync(child, TreePaths.Join(parent, name), cancellationToken);
        await WriteAsync(block, cancellationToken);
        return entry with { Name = name };
    }

    /// <summary>Returns the entry of a file, a link or anything unreadable; null if the version will lack it.</summary>
    private async ValueTask<CachedEntry?> BuildFileAsync(
        LocalEntry entry, string parent, CachedEntry? cached, CancellationToken cancellationToken)
    {
        if (entry.Error is null && cached?.Stamp == entry.Stamp && IsStored(cached))
            return cached;
        var path = TreePaths.Join(parent, entry.Name);
        var error = entry.Error;
        try
        {
            if (error is null)
                return await _files.ImportAsync(Path.Join(parts.Top, path), entry, cancellationToken);
        }
        catch (UnreadableFileException failure)
        {
            error = failure.Error;
        }

        var kept = error.IsMissing ? null : await FindEarlierAsync(path, cached, cancellationToken);
        Problems.Add(error.IsMissing ? PathProblem.CreateVanished(path) : new(path, error.Text, KeepsEarlier: kept is not null));
        return kept?.Subtree is null ? kept : parts.Writer.Copy(parts.Cache!, kept);
    }

    /// <summary>The cache also knows the earlier entry of a file whose directory has been renamed.</summary>
    private async Task<CachedEntry?> FindEarlierAsync(string path, CachedEntry? cached, CancellationToken cancellationToken)
    {
        if (parts.IsCacheStored && cached is not null)
            return cached;
        var stored = await parts.Stored.FindAsync(path, cancellationToken);
        return cached is not null && (stored is null ? IsStored(cached) : stored.Link.Cid == cached.Link.Cid) ? cached : stored;
    }
}
