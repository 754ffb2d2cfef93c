using Cluster.Gateway.Folders;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>Keeps the directory blocks that a push has sent, and finds from them the paths that it changes. Not thread-safe.</summary>
internal sealed class PushedDirectories
{
    // Beyond these limits a directory stands for all that is in it, as it would in the record of so large a change.
    private const int MaxBytes = 8 << 20;
    private const int MaxComparisons = 1024;

    private const int MaxEmptyDirectoryBytes = 32;

    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private int _bytes;
    private int _comparisons;

    /// <summary>Notes a received block. That of the root is kept whatever the limit is.</summary>
    /// <exception cref="IpldDecodeException">The root is malformed.</exception>
    public void Add(IpldBlock block, bool isRoot)
    {
        if (block.Cid.Codec != Multicodec.DagPb)
            return;

        // The leaves of files are most of the bytes, and are not copied.
        var isLeaf = block.Data.Length > MaxEmptyDirectoryBytes && BlockLinks.Read(block.Cid.Codec, block.Data.Span) is null or [];
        if (!isRoot && (_bytes > MaxBytes || isLeaf))
            return;
        var data = block.Data.ToArray();
        if (FileNode.Parse(block.Cid, data) is { IsDirectory: true } && _blocks.TryAdd(block.Cid, data))
            _bytes += data.Length;
    }

    /// <summary>Returns the link to the root.</summary>
    /// <exception cref="AddException">Its block was not sent, or is no directory.</exception>
    public FolderEntry GetRoot(Cid root) => _blocks.TryGetValue(root, out var data)
        ? new(root, DagPbNode.CumulativeSize(data.Length, DagPbNode.Decode(data).Links))
        : throw new AddException("the last request of a push must have the block of its root, which is a directory") { IsMistake = true };

    /// <summary>Lists paths that cover all differences between an entry of an opened pin and the pushed directory.</summary>
    public async Task<List<string>> ListChangesAsync(
        FolderBlocks stored, string path, Cid old, Cid current, CancellationToken cancellationToken)
    {
        var reader = new FolderReader(Fetch);
        List<string> paths = [];
        for (var open = new Queue<(string Path, Cid Old, Cid New)>([(path, old, current)]); open.TryDequeue(out var entry);)
        {
            if (await TryCompareAsync(reader, entry.Old, entry.New, cancellationToken) is not { } differences)
            {
                paths.Add(entry.Path);
                continue;
            }

            foreach (var (name, before, after) in differences)
                open.Enqueue((entry.Path.Length > 0 ? $"{entry.Path}/{name}" : name, before?.Cid ?? default, after?.Cid ?? default));
        }

        return paths;

        IReadOnlyList<Task<byte[]>> Fetch(IReadOnlyList<Cid> cids, CancellationToken token)
        {
            var others = new Queue<Task<byte[]>>(stored.Fetch([.. cids.Where(cid => !_blocks.ContainsKey(cid))], token));
            return [.. cids.Select(cid => _blocks.TryGetValue(cid, out var data) ? Task.FromResult(data) : others.Dequeue())];
        }
    }

    /// <summary>Returns null unless both are directories that can be compared.</summary>
    private async Task<List<(string Name, FolderEntry? Old, FolderEntry? New)>?> TryCompareAsync(
        FolderReader reader, Cid old, Cid current, CancellationToken cancellationToken)
    {
        if (!old.IsDefined || !current.IsDefined || !_blocks.ContainsKey(current) || ++_comparisons > MaxComparisons)
            return null;
        try
        {
            return await reader.GetTypeAsync(old, cancellationToken) == UnixFsType.Directory
                ? await reader.CompareAsync(old, current, cancellationToken)
                : null;
        }
        catch (Exception error) when (error is MissingBlockException or InvalidDataException or IpldDecodeException)
        {
            // A push may replace what is damaged, and a table of a large directory may have come from elsewhere in the base.
            return null;
        }
    }
}
