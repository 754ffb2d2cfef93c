namespace Ipld;

/// <summary>Looks paths up in stored UnixFS folders and compares their directories. Not thread-safe.</summary>
/// <remarks>Malformed content ends with an <see cref="InvalidDataException"/> or an <see cref="IpldDecodeException"/>.</remarks>
/// <param name="source">Reads the blocks. Each requested block is a given root, or is linked by one that was read before.</param>
public sealed class FolderReader(BlockBatchSource source)
{
    /// <summary>The most entries and tables of one directory that a comparison keeps in memory.</summary>
    public const int MaxEntries = 1 << 20;

    private const int TablesPerRead = 32;

    /// <summary>Returns the kind of an entry. A raw block is a file, and other data than UnixFS counts as one.</summary>
    public async Task<UnixFsType> GetTypeAsync(Cid cid, CancellationToken token) => await ReadAsync(cid, token) switch
    {
        { IsDirectory: true } => UnixFsType.Directory,
        { IsSymbolicLink: true } => UnixFsType.Symlink,
        _ => UnixFsType.File,
    };

    /// <summary>Returns the mode and the time of an entry.</summary>
    public async Task<EntryAttributes> GetAttributesAsync(Cid cid, CancellationToken cancellationToken) =>
        await ReadAsync(cid, cancellationToken) is { } node ? EntryAttributes.FromNode(node.Fields) : default;

    /// <summary>Returns whether an entry exists and is a directory.</summary>
    public async Task<bool> IsDirectoryAsync(FolderEntry? entry, CancellationToken cancellationToken) =>
        entry is { Cid: var cid } && await GetTypeAsync(cid, cancellationToken) == UnixFsType.Directory;

    /// <summary>Returns the entry at a path, or the root itself for an empty one; null if there is none.</summary>
    public async Task<FolderEntry?> FindAsync(Cid root, IReadOnlyList<string> path, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (path.Count == 0)
        {
            var block = await source([root], cancellationToken)[0];
            return new(root, DagPbNode.CumulativeSize(block.Length, FileNode.Parse(root, block)?.Links ?? []));
        }

        FolderEntry? entry = new(root, 0);
        for (var index = 0; index < path.Count && entry is { Cid: var directory }; index++)
            entry = await FindInDirectoryAsync(directory, FileNameText.ToBytes(path[index]), cancellationToken);
        return entry;
    }

    /// <summary>
    /// Lists the names whose entries differ between two directories, in order. An undefined CID stands for an empty directory. Of large
    /// directories it reads only the tables that they do not share.
    /// </summary>
    public async Task<List<(string Name, FolderEntry? Old, FolderEntry? New)>> CompareAsync(
        Cid old, Cid current, CancellationToken cancellationToken)
    {
        var (before, after) = (new Side(old), new Side(current));
        while (before.Tables.Count + after.Tables.Count > 0)
        {
            Cid[] shared = [.. before.Tables.Intersect(after.Tables)];
            await ExpandAsync(before, shared, cancellationToken);
            await ExpandAsync(after, shared, cancellationToken);
        }

        return
        [
            .. before.Entries.Keys.Union(after.Entries.Keys).Order(StringComparer.Ordinal)
                .Select(name => (Name: name, Old: before.Entries.GetValueOrDefault(name), New: after.Entries.GetValueOrDefault(name)))
                .Where(static each => each.Old?.Cid != each.New?.Cid),
        ];
    }

    private async Task<FileNode?> ReadAsync(Cid cid, CancellationToken cancellationToken) =>
        cid.Codec == Multicodec.DagPb ? FileNode.Parse(cid, await source([cid], cancellationToken)[0]) : null;

    private async Task<FolderEntry?> FindInDirectoryAsync(Cid table, byte[] name, CancellationToken cancellationToken)
    {
        for (var depth = 0; await ReadAsync(table, cancellationToken) is { IsDirectory: true } node; depth++)
        {
            var (cid, isTable) = node.Find(name, depth);
            if (!isTable)
                return cid.IsDefined ? new(cid, node.Links.First(link => link.Cid == cid).Size) : null;
            table = cid;
        }

        return null;
    }

    /// <summary>Replaces the tables of one level by their entries and by the tables of the next.</summary>
    private async Task ExpandAsync(Side side, Cid[] shared, CancellationToken cancellationToken)
    {
        Cid[] level = [.. side.Tables.Except(shared)];
        side.Tables.Clear();
        foreach (var batch in level.Chunk(TablesPerRead))
        {
            foreach (var (cid, block) in batch.Zip(await Task.WhenAll(source(batch, cancellationToken))))
                side.Add(FileNode.Parse(cid, block));
        }
    }

    private sealed class Side(Cid root)
    {
        private int _links;

        public List<Cid> Tables { get; } = root.IsDefined ? [root] : [];

        public Dictionary<string, FolderEntry?> Entries { get; } = new(StringComparer.Ordinal);

        public void Add(FileNode? table)
        {
            if (table is not { IsDirectory: true })
                throw new InvalidDataException("a table of a large directory is malformed");
            if ((_links += table.Links.Count) > MaxEntries)
                throw new InvalidDataException($"two directories differ in more than {MaxEntries} entries");
            foreach (var (link, name) in table.ListEntries())
            {
                if (name is null)
                    Tables.Add(link.Cid);
                else if (!Entries.TryAdd(name, new FolderEntry(link.Cid, link.Size)))
                    throw new InvalidDataException("a directory has two entries with the same name");
            }
        }
    }
}
