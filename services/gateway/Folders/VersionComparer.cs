using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.Gateway.Folders;

/// <summary>Lists the paths in which two directories differ, and reads only the directories that do. Not thread-safe.</summary>
internal sealed class VersionComparer(FolderBlocks blocks, Func<FolderDifference, Task> output)
{
    /// <summary>A raw block is a file, and other data than UnixFS counts as one.</summary>
    public static EntryType ToEntryType(FileNode? node) => node switch
    {
        { IsDirectory: true } => EntryType.Directory,
        { IsSymbolicLink: true } => EntryType.Symlink,
        _ => EntryType.File,
    };

    /// <summary>Compares two directories. An undefined CID stands for an empty one.</summary>
    public async Task CompareAsync(Cid old, Cid current, CancellationToken cancellationToken)
    {
        if (!old.IsDefined || !current.IsDefined)
            await CompareEntriesAsync([], old, current, cancellationToken);
        else if (old != current)
            await CompareEntryAsync([], old, current, cancellationToken);
    }

    private static bool DiffersOnlyInAttributes(FileNode first, FileNode second) => ToEntryType(first) == ToEntryType(second)
        && (first.Fields.Mode != second.Fields.Mode || first.Fields.Mtime != second.Fields.Mtime)
        && first.Data.Span.SequenceEqual(second.Data.Span)
        && first.Links.Select(static link => link.Cid).SequenceEqual(second.Links.Select(static link => link.Cid));

    /// <summary>Returns whether it has found a difference.</summary>
    private async Task<bool> CompareEntriesAsync(string[] directory, Cid old, Cid current, CancellationToken cancellationToken)
    {
        var differs = false;
        foreach (var (name, before, after) in await blocks.Reader.CompareAsync(old, current, cancellationToken))
            differs |= await CompareEntryAsync([.. directory, name], before?.Cid ?? default, after?.Cid ?? default, cancellationToken);
        return differs;
    }

    /// <summary>Returns whether it has found a difference. An undefined CID stands for a missing entry.</summary>
    private async Task<bool> CompareEntryAsync(string[] path, Cid old, Cid current, CancellationToken cancellationToken)
    {
        var node = await ReadAsync(current.IsDefined ? current : old, cancellationToken);
        var earlier = old.IsDefined && current.IsDefined && node is not null ? await ReadOlderAsync(old, node, cancellationToken) : null;
        var difference = new FolderDifference
        {
            Path = path.Length == 0 ? "." : string.Join('/', path),
            Kind = !old.IsDefined ? DifferenceKind.Added : !current.IsDefined ? DifferenceKind.Removed : DifferenceKind.Changed,
            Type = ToEntryType(node),
            OldCid = old.IsDefined ? $"{old}" : "",
            NewCid = current.IsDefined ? $"{current}" : "",
        };
        if (node is not { IsDirectory: true } || earlier is not { IsDirectory: true } || path.Length >= ImportPath.MaxDepth)
        {
            difference.AttributesOnly = earlier is not null && DiffersOnlyInAttributes(earlier, node!);
            await output(difference);
            return true;
        }

        // The date of a directory changes with its entries, so it is worth a line only if they have not.
        difference.AttributesOnly = true;
        var isModeChanged = earlier.Fields.Mode != node.Fields.Mode;
        if (isModeChanged)
            await output(difference);
        if (await CompareEntriesAsync(path, old, current, cancellationToken) || isModeChanged)
            return true;
        if (earlier.Fields.Mtime == node.Fields.Mtime)
            return false;
        await output(difference);
        return true;
    }

    /// <summary>A file that has been replaced because it was damaged still gets its line.</summary>
    private async Task<FileNode?> ReadOlderAsync(Cid cid, FileNode newer, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(cid, cancellationToken);
        }
        catch (MissingBlockException) when (!newer.IsDirectory)
        {
            return null;
        }
    }

    private async Task<FileNode?> ReadAsync(Cid cid, CancellationToken cancellationToken) =>
        cid.Codec == Multicodec.DagPb ? FileNode.Parse(cid, await blocks.Fetch([cid], cancellationToken)[0]) : null;
}
