namespace Ipld;

/// <summary>A leaf of a file's DAG, as its parent links to it.</summary>
/// <param name="Cid">The leaf.</param>
/// <param name="BlockLength">The bytes of its block.</param>
public readonly record struct FileLeaf(Cid Cid, int BlockLength)
{
    /// <summary>The bytes of the file in it.</summary>
    /// <exception cref="ImportException">The importer makes no leaf of this length.</exception>
    public int ContentLength => Cid.Codec == Multicodec.Raw ? BlockLength : LeafFrame.GetContentLength(BlockLength);
}

/// <summary>
/// Makes the leaves of a file apart from its nodes, which a later import builds from <see cref="ImportPart.Leaves"/>. A cut depends only
/// on the bytes since the last one, so a file can be split in parts if each begins again with the last leaf of the one before.
/// </summary>
public static class FileLeaves
{
    /// <summary>Writes the leaves of some content in their order, including repeated ones. Empty content has none.</summary>
    /// <exception cref="ImportException">The options are invalid.</exception>
    public static async Task SplitAsync(ImportOptions options, Stream content, IBlockSink leaves, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        var prefix = UnixFsImporter.GetPrefix(options);
        using var chunker = Chunker.Create(options.Chunker, content);
        await new FileDagBuilder(prefix, options.RawLeaves, options.Shape, chunker, leaves)
            .WriteLeavesAsync(options.Trickle, cancellationToken).ConfigureAwait(false);
    }
}
