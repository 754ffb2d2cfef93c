namespace Ipld;

/// <summary>
/// Changes a stored UnixFS folder while reading only the directories on the changed paths. The new root is the one that an import of the
/// whole changed folder gives. For one use, and not thread-safe.
/// </summary>
/// <remarks>
/// A path is a list of names below the root. A change that does not fit the folder ends with an <see cref="ImportException"/>, and
/// malformed content with an <see cref="InvalidDataException"/> or an <see cref="IpldDecodeException"/>.
/// </remarks>
public sealed class FolderEditor
{
    private readonly Cid _base;
    private readonly StoredNodes _nodes;
    private readonly EditedDirectory _root;
    private readonly ImportOptions _options;
    private readonly IBlockSink _sink;
    private bool? _hasRawLeaves;

    private FolderEditor(Cid root, FileNode node, StoredNodes nodes, ImportOptions options, IBlockSink sink)
    {
        (_base, _nodes, _sink) = (root, nodes, sink);

        // An inline root says nothing about the hash function, and a larger block must not be inline.
        var hash = root.Multihash.Code == MultihashCode.Identity ? MultihashCode.Sha2_256 : root.Multihash.Code;
        _root = new(nodes, new(root.Version, hash), options.Shape, node);
        _options = new()
        {
            Trickle = options.Trickle,
            Chunker = options.Chunker,
            Shape = options.Shape,
            CidVersion = root.Version,
            HashFunction = MultihashCode.NameOf(hash),
            OmitsUnlinkedDirectory = true,
        };
        _hasRawLeaves = options.RawLeaves ? true : null;
    }

    /// <summary>Opens a folder. The version of the CIDs, the hash function and the kind of leaves are taken from it.</summary>
    /// <param name="root">The root of the folder.</param>
    /// <param name="source">Reads its blocks. Each requested block is the root, or is linked by one that was read before.</param>
    /// <param name="options">The chunker, the layout and the shape. <see cref="ImportOptions.RawLeaves"/> forces raw leaves.</param>
    /// <param name="sink">Receives the new blocks.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public static async Task<FolderEditor> OpenAsync(
        Cid root, BlockBatchSource source, ImportOptions options, IBlockSink sink, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Shape.Validate();
        var nodes = new StoredNodes(source);
        return await nodes.ReadAsync(root, cancellationToken) is { IsDirectory: true } node
            ? new(root, node, nodes, options, sink)
            : throw new ImportException($"{root} is not a folder");
    }

    /// <summary>Returns whether a path is a directory, a file or symbolic link, or absent (null).</summary>
    public async Task<bool?> IsDirectoryAsync(IReadOnlyList<string> path, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (path.Count == 0)
            return true;
        if (await FindParentAsync(path, creates: false, cancellationToken) is not { } parent)
            return null;
        var (isFile, directory) = await parent.FindAsync(path[^1], cancellationToken);
        return isFile || directory is not null ? !isFile : null;
    }

    /// <summary>
    /// Puts an entry at a path, and creates the directories above it. A file replaces a file, and a directory that exists keeps its
    /// entries. Neither kind replaces the other.
    /// </summary>
    public async Task PutAsync(IReadOnlyList<string> path, ImportPartKind kind, Stream content, CancellationToken cancellationToken)
    {
        var (wasDirectory, isDirectory) = (await IsDirectoryAsync(path, cancellationToken), kind == ImportPartKind.Directory);
        if (wasDirectory == !isDirectory)
            throw CreateKindError(path, isFile: isDirectory);
        if (wasDirectory == true)
            return;
        var parent = (await FindParentAsync(path, creates: true, cancellationToken))!;
        if (isDirectory)
        {
            parent.CreateDirectory(path[^1]);
            return;
        }

        var added = new LastOutput();
        ImportPart[] parts = [new("/file", kind, content)];
        await new Importer(await GetImportOptionsAsync(cancellationToken), _sink, added)
            .RunAsync(parts.ToAsyncEnumerable(), cancellationToken);
        parent.SetFile(path[^1], added.Value.Cid, added.Value.Size);
    }

    /// <summary>Returns the options with which a new file gets the same kind of blocks as the others.</summary>
    public async Task<ImportOptions> GetImportOptionsAsync(CancellationToken cancellationToken)
    {
        _hasRawLeaves ??= await _nodes.HasRawLeavesAsync(_base, _options.Trickle, cancellationToken) ?? _base.Version > 0;
        return _options with { RawLeaves = _hasRawLeaves.Value };
    }

    /// <summary>
    /// Returns the entry at a path without reading it; null if there is none, and for the root. The blocks of a changed directory go to
    /// the sink, and the source must return them if the entry is put somewhere and entered again.
    /// </summary>
    public async Task<FolderEntry?> FindAsync(IReadOnlyList<string> path, CancellationToken cancellationToken) =>
        path is [.., var name] && await FindParentAsync(path, creates: false, cancellationToken) is { } parent
            ? await parent.FindEntryAsync(name, _sink, cancellationToken)
            : null;

    /// <summary>Puts stored content at a path below the root, in place of what is there, and creates the directories above it.</summary>
    public async Task SetAsync(IReadOnlyList<string> path, FolderEntry entry, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(path);
        ArgumentOutOfRangeException.ThrowIfZero(path.Count);
        var parent = (await FindParentAsync(path, creates: true, cancellationToken))!;
        await parent.FindEntryAsync(path[^1], _sink, cancellationToken);
        parent.SetEntry(path[^1], entry);
    }

    /// <summary>Replaces those attributes of a directory that are given.</summary>
    public async Task SetAttributesAsync(IReadOnlyList<string> path, EntryAttributes attributes, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(path);
        var directory = path.Count == 0 ? _root
            : await FindParentAsync(path, creates: false, cancellationToken) is { } parent
                ? (await parent.FindAsync(path[^1], cancellationToken)).Directory
                : null;
        if (directory is null)
            throw new ImportException($"the folder has no directory \"{string.Join('/', path)}\"");
        directory.SetAttributes(attributes);
    }

    /// <summary>Removes a file, or a directory with all that is in it. The directory above it stays, even if it becomes empty.</summary>
    public async Task RemoveAsync(IReadOnlyList<string> path, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (await FindAsync(path, cancellationToken) is null)
            throw new ImportException($"the folder has no entry \"{string.Join('/', path)}\"");
        (await FindParentAsync(path, creates: false, cancellationToken))!.Remove(path[^1]);
    }

    /// <summary>Writes the blocks of the changed directories, and returns the new root.</summary>
    public async Task<Cid> FinishAsync(CancellationToken cancellationToken) =>
        _root.IsChanged ? (await _root.WriteAsync(_sink, cancellationToken)).Cid : _base;

    private static ImportException CreateKindError(IEnumerable<string> path, bool isFile) =>
        new($"\"{string.Join('/', path)}\" is a {(isFile ? "file" : "directory")} in the folder. Remove it first, or choose another name");

    private async Task<EditedDirectory?> FindParentAsync(IReadOnlyList<string> path, bool creates, CancellationToken cancellationToken)
    {
        if (path.Count >= ImportPath.MaxDepth)
            throw new ImportException($"a path must have fewer than {ImportPath.MaxDepth} names");
        if (path.FirstOrDefault(static name => name is "" or "." or ".." || name.AsSpan().ContainsAny('/', '\0')) is { } wrong)
            throw new ImportException($"an entry of a folder cannot have the name \"{wrong}\"");
        var current = _root;
        for (var index = 0; index < path.Count - 1; index++)
        {
            var (isFile, directory) = await current.FindAsync(path[index], cancellationToken);
            if (directory is null && !creates)
                return null;
            if (isFile)
                throw CreateKindError(path.Take(index + 1), isFile: true);
            current = directory ?? current.CreateDirectory(path[index]);
        }

        return current;
    }

    private sealed class LastOutput : IImportOutput
    {
        public ImportOutput Value { get; private set; }

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken)
        {
            Value = output;
            return ValueTask.CompletedTask;
        }
    }
}
