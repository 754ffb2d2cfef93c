namespace Ipld;

/// <summary>Reads the nodes of a stored folder, and each block of a directory only once. Not thread-safe.</summary>
internal sealed class StoredNodes(BlockBatchSource source)
{
    private const int MaxProbedBlocks = 64;

    private readonly Dictionary<Cid, FileNode> _directories = [];

    public bool HasRead(Cid directoryBlock) => _directories.ContainsKey(directoryBlock);

    /// <summary>Returns a node; null if the block is no UnixFS node in dag-pb.</summary>
    public async Task<FileNode?> ReadAsync(Cid cid, CancellationToken cancellationToken) => cid.Codec == Multicodec.DagPb
        ? _directories.GetValueOrDefault(cid) ?? Parse(cid, await source([cid], cancellationToken)[0])
        : null;

    /// <summary>Reads several blocks of directories in one round trip, for later calls of <see cref="ReadAsync"/>.</summary>
    public async Task PrefetchAsync(IEnumerable<Cid> cids, CancellationToken cancellationToken)
    {
        Cid[] unread = [.. cids.Where(cid => !HasRead(cid))];
        foreach (var (cid, block) in unread.Zip(unread.Length > 0 ? await Task.WhenAll(source(unread, cancellationToken)) : []))
            Parse(cid, block);
    }

    /// <summary>Returns whether the first file below a root has raw leaves; null if a short search finds no file.</summary>
    public async Task<bool?> HasRawLeavesAsync(Cid root, bool isTrickle, CancellationToken cancellationToken)
    {
        var open = new Stack<Cid>([root]);
        for (var reads = 0; reads < MaxProbedBlocks && open.TryPop(out var cid); reads++)
        {
            if (await ProbeAsync(cid, cancellationToken) is not { } node)
                continue;
            if (node.Links.Any(static link => link.Cid.Codec == Multicodec.Raw))
                return true;

            // In the trickle layout, an empty file has no leaf of either kind.
            if (node is { IsFile: true, Links.Count: 0 } && !(isTrickle && node.Data.IsEmpty))
                return false;

            // The largest entry is taken first, because the small ones may be empty directories and symbolic links.
            foreach (var link in node.Links.DistinctBy(static link => link.Cid).OrderBy(static link => link.Size))
                open.Push(link.Cid);
        }

        return null;
    }

    /// <summary>A damaged file must not keep the others from being changed, and any other one shows the kind of leaves as well.</summary>
    private async Task<FileNode?> ProbeAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(cid, cancellationToken);
        }
        catch (MissingBlockException)
        {
            return null;
        }
    }

    private FileNode? Parse(Cid cid, byte[] block)
    {
        var node = FileNode.Parse(cid, block);
        if (node is { IsDirectory: true })
            _directories[cid] = node;
        return node;
    }
}
