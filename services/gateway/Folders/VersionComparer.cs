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

    /// <summary>Returns whether it has found a difference. An undefined CID stands for an empty directory.</summary>
    public async Task<bool> CompareAsync(string[] directory, Cid old, Cid current, CancellationToken cancellationToken)
    {
        var differs = false;
        foreach (var (name, before, after) in await blocks.Reader.CompareAsync(old, current, cancellationToken))
        {
            string[] path = [.. directory, name];
            var node = await ReadAsync((after ?? before)!.Value.Cid, cancellationToken);
            var kind = before is null ? DifferenceKind.Added : after is null ? DifferenceKind.Removed : DifferenceKind.Changed;
            var difference = new FolderDifference { Path = string.Join('/', path), Kind = kind, Type = ToEntryType(node) };
            difference.OldCid = $"{before?.Cid}";
            difference.NewCid = $"{after?.Cid}";
            var earlier = kind == DifferenceKind.Changed && node is not null ? await ReadOlderAsync(before!.Value.Cid, node) : null;
            if (node is { IsDirectory: true } && earlier is { IsDirectory: true } && path.Length < ImportPath.MaxDepth)
            {
                differs |= await CompareDirectoriesAsync(path, difference, (before!.Value.Cid, earlier), (after!.Value.Cid, node));
                continue;
            }

            difference.AttributesOnly = earlier is not null && DiffersOnlyInAttributes(earlier, node!);
            await output(difference);
            differs = true;
        }

        return differs;

        // The date of a directory changes with its entries, so it is worth a line only if they have not.
        async Task<bool> CompareDirectoriesAsync(
            string[] path, FolderDifference difference, (Cid Cid, FileNode Node) before, (Cid Cid, FileNode Node) after)
        {
            difference.AttributesOnly = true;
            var isModeChanged = before.Node.Fields.Mode != after.Node.Fields.Mode;
            if (isModeChanged)
                await output(difference);
            if (await CompareAsync(path, before.Cid, after.Cid, cancellationToken) || isModeChanged)
                return true;
            if (before.Node.Fields.Mtime == after.Node.Fields.Mtime)
                return false;
            await output(difference);
            return true;
        }

        // A file that has been replaced because it was damaged still has its line.
        async Task<FileNode?> ReadOlderAsync(Cid cid, FileNode newer)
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
    }

    private static bool DiffersOnlyInAttributes(FileNode first, FileNode second) => ToEntryType(first) == ToEntryType(second)
        && (first.Fields.Mode != second.Fields.Mode || first.Fields.Mtime != second.Fields.Mtime)
        && first.Data.Span.SequenceEqual(second.Data.Span)
        && first.Links.Select(static link => link.Cid).SequenceEqual(second.Links.Select(static link => link.Cid));

    private async Task<FileNode?> ReadAsync(Cid cid, CancellationToken cancellationToken) =>
        cid.Codec == Multicodec.DagPb ? FileNode.Parse(cid, await blocks.Fetch([cid], cancellationToken)[0]) : null;
}
