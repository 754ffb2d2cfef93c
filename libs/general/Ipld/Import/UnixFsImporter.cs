namespace Ipld;

/// <summary>
/// Imports files, symlinks and directories as UnixFS. As in v1.1.6, all top-level entries share one root directory. Without a wrapper each of
/// them has the root that it would have alone, except that a second directory also contains the entries of the first.
/// </summary>
internal sealed class UnixFsImporter
{
    // Nothing links the root directory of top-level files, but it is part of the shards of v1.1.6. Writing it after each takes quadratic time.
    private const int MaxRootWrites = 100;

    private readonly ImportOptions _options;
    private readonly CidPrefix _prefix;
    private readonly IBlockSink _blocks;
    private readonly IImportOutput _output;
    private readonly PartCursor _cursor;
    private readonly EntryImporter _entries;
    private ImportDirectory? _root;
    private string _outputPrefix = "";
    private Cid _lastFile;
    private int _topLevelFiles;

    public UnixFsImporter(ImportOptions options, IBlockSink blocks, IImportOutput output, PartCursor cursor)
    {
        _prefix = GetPrefix(options);
        _entries = new EntryImporter(options, blocks);
        _options = options;
        _blocks = blocks;
        _output = output;
        _cursor = cursor;
    }

    /// <exception cref="ImportException">The version or the hash function is unknown.</exception>
    public static CidPrefix GetPrefix(ImportOptions options)
    {
        if (options.CidVersion is not (0 or 1))
        {
            throw ImportException.InvalidOption(FormattableString.Invariant($"bad CID Version: unknown CID version: {options.CidVersion}"));
        }

        var hash = options.HashFunction.Length == 0 ? "sha2-256" : options.HashFunction.ToLowerInvariant();
        if (!MultihashCode.TryGetCode(hash, out var code))
        {
            throw ImportException.InvalidOption("hash function name not known");
        }

        return new CidPrefix(options.CidVersion, code);
    }

    /// <summary>Adds one top-level entry and returns its root.</summary>
    public async ValueTask<Cid> AddAsync(string name, UploadNode node, CancellationToken cancellationToken)
    {
        _outputPrefix = name;
        if (_options.FollowsKubo && node.Directory is not null)
        {
            _root = null;
        }

        if (node.Directory is { } directory)
        {
            await AddEntriesAsync("", directory, node.Part?.Attributes ?? default, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            if (_options.OmitsUnlinkedDirectory)
            {
                _root ??= new ImportDirectory(_prefix, _options.Shape, _blocks);
            }

            await AddFileOrLinkAsync("", node.Part!, cancellationToken).ConfigureAwait(false);
        }

        var root = await RootAsync(cancellationToken).ConfigureAwait(false);
        if (node.Directory is null)
        {
            if (!_options.OmitsUnlinkedDirectory && ++_topLevelFiles <= MaxRootWrites)
            {
                await root.FlushIfValidAsync(cancellationToken).ConfigureAwait(false);
            }

            root.Close();
            return _lastFile;
        }

        Cid rootCid = default;
        // Everything is written before the first directory is put out.
        await root.FlushAsync(cancellationToken).ConfigureAwait(false);
        await root.OutputAsync(
            "",
            (path, block) =>
            {
                rootCid = block.Cid;
                return OutputAsync(path, block.Cid, block.CumulativeSize, cancellationToken);
            },
            cancellationToken).ConfigureAwait(false);
        return rootCid;
    }

    private async ValueTask AddEntriesAsync(string path, string directory, EntryAttributes attributes, CancellationToken cancellationToken)
    {
        if (path.Length > 0 || !attributes.IsEmpty)
        {
            var root = await RootAsync(cancellationToken).ConfigureAwait(false);
            var made = path.Length > 0 ? await root.MakePathAsync(path, cancellationToken).ConfigureAwait(false) : root;
            made.SetAttributes(attributes);
        }

        var entries = new UploadEntries(_cursor, directory);
        while (await entries.MoveNextAsync().ConfigureAwait(false))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var entryPath = ImportPath.Join(path, entries.Name);
            if (entries.Node.Directory is { } child)
            {
                await AddEntriesAsync(entryPath, child, entries.Node.Part?.Attributes ?? default, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                await AddFileOrLinkAsync(entryPath, entries.Node.Part!, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async ValueTask AddFileOrLinkAsync(string path, ImportPart part, CancellationToken cancellationToken)
    {
        var added = part.Kind == ImportPartKind.Symlink
            ? await AddSymlinkAsync(part, cancellationToken).ConfigureAwait(false)
            : await AddFileAsync(path, part, cancellationToken).ConfigureAwait(false);
        _lastFile = added.Cid;

        var root = await RootAsync(cancellationToken).ConfigureAwait(false);
        // A top-level file is an entry of the root under its own CID. That directory is not returned, but its blocks count.
        var stored = path.Length == 0 ? added.Cid.ToString() : path;
        var slash = stored.LastIndexOf('/');
        var parent = slash < 0 ? root : await root.MakePathAsync(stored[..slash], cancellationToken).ConfigureAwait(false);
        parent.Put(stored[(slash + 1)..], added.Cid, added.Size);
        // Kubo reports a file without a name under its CID, and JavaScript clients build their links from that.
        var reported = _options.FollowsKubo && _outputPrefix.Length == 0 ? stored : path;
        await OutputAsync(reported, added.Cid, added.Size, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<FolderEntry> AddFileAsync(string path, ImportPart part, CancellationToken cancellationToken)
    {
        var name = _options.FollowsKubo ? ImportPath.Join(_outputPrefix, path) : path;
        var content = _options.Progress ? new ProgressStream(part.Content, name, _output) : part.Content;
        using var chunker = Chunker.Create(_options.Chunker, content);
        if (_options.NoCopy && string.IsNullOrEmpty(part.AbsolutePath))
        {
            throw new ImportException("missing file path or URL, can't create filestore reference");
        }

        return await _entries.AddFileAsync(chunker, part.Leaves, part.Attributes, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<FolderEntry> AddSymlinkAsync(ImportPart part, CancellationToken cancellationToken)
    {
        var target = await ReadTargetAsync(part.Content, cancellationToken).ConfigureAwait(false);
        return await _entries.AddSymlinkAsync(target, part.Attributes, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask<byte[]> ReadTargetAsync(Stream content, CancellationToken cancellationToken)
    {
        using var target = new MemoryStream();
        var buffer = new byte[4096];
        int read;
        while ((read = await content.ReadAsync(buffer, cancellationToken).ConfigureAwait(false)) > 0)
        {
            if (target.Length + read > Chunker.MaxChunkSize)
            {
                throw new ImportException("object size limit exceeded");
            }

            target.Write(buffer, 0, read);
        }

        return target.ToArray();
    }

    private async ValueTask<ImportDirectory> RootAsync(CancellationToken cancellationToken) =>
        _root ??= await ImportDirectory.CreateAsync(_prefix, _options.Shape, _blocks, cancellationToken).ConfigureAwait(false);

    private ValueTask OutputAsync(string path, Cid cid, ulong cumulativeSize, CancellationToken cancellationToken) =>
        _output.WriteAsync(new ImportOutput(ImportPath.Join(_outputPrefix, path), cid, 0, cumulativeSize), cancellationToken);
}
