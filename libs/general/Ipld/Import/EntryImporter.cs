namespace Ipld;

/// <summary>
/// Makes single files, links and directories with the CIDs that an <see cref="Importer"/> gives them. It serves callers that know some
/// entries of a tree already. Not thread-safe.
/// </summary>
public sealed class EntryImporter
{
    private readonly ImportOptions _options;
    private readonly CidPrefix _prefix;
    private readonly IBlockSink _blocks;

    /// <exception cref="ImportException">The options are invalid.</exception>
    public EntryImporter(ImportOptions options, IBlockSink blocks)
    {
        ArgumentNullException.ThrowIfNull(options);
        _prefix = UnixFsImporter.GetPrefix(options);
        options.Shape.Validate();
        _options = options;
        _blocks = blocks;
    }

    /// <summary>Writes the blocks of a file, its root last. As in Kubo, a file with attributes has no raw leaves.</summary>
    public async ValueTask<FolderEntry> AddFileAsync(Stream content, EntryAttributes attributes, CancellationToken cancellationToken)
    {
        using var chunker = Chunker.Create(_options.Chunker, content);
        return await AddFileAsync(chunker, storedLeaves: null, attributes, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Writes the block of a symbolic link. As in Kubo, it has no mode.</summary>
    public async ValueTask<FolderEntry> AddSymlinkAsync(
        ReadOnlyMemory<byte> target, EntryAttributes attributes, CancellationToken cancellationToken)
    {
        MultihashSum.EnsureSupported(_prefix.HashCode);
        var block = DagPbNode.Encode([], new UnixFsNode { Type = UnixFsType.Symlink, Data = target, Mtime = attributes.Mtime }.Encode());
        var cid = _prefix.Sum(Multicodec.DagPb, block);
        await _blocks.WriteAsync(new IpldBlock(cid, block, (ulong)block.Length), cancellationToken).ConfigureAwait(false);
        return new(cid, (ulong)block.Length);
    }

    /// <summary>Returns the blocks of a directory, its root last, without writing them.</summary>
    public IReadOnlyList<IpldBlock> EncodeDirectory(IEnumerable<(string Name, FolderEntry Entry)> entries, EntryAttributes attributes)
    {
        ArgumentNullException.ThrowIfNull(entries);
        var node = new DirectoryNode(_prefix, _options.Shape) { Attributes = attributes };
        foreach (var (name, entry) in entries)
            node.Set(name, entry.Cid, entry.Size);
        return node.Encode();
    }

    internal async ValueTask<FolderEntry> AddFileAsync(
        Chunker chunker, IAsyncEnumerator<FileLeaf>? storedLeaves, EntryAttributes attributes, CancellationToken cancellationToken)
    {
        var layout = new FileDagBuilder(_prefix, _options.RawLeaves && attributes.IsEmpty, _options.Shape, chunker, _blocks)
        {
            StoredLeaves = storedLeaves,
            Attributes = attributes,
        };
        var root = _options.Trickle
            ? await layout.BuildTrickleAsync(cancellationToken).ConfigureAwait(false)
            : await layout.BuildBalancedAsync(cancellationToken).ConfigureAwait(false);
        return new(root.Cid, root.CumulativeSize);
    }
}
