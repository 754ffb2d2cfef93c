namespace Cluster.Backup;

/// <summary>A pack of an <see cref="Archive"/>.</summary>
internal sealed class Pack(int number, StoredFile? file)
{
    public int Number => number;

    /// <summary>The stored file; null while the pack is being filled.</summary>
    public StoredFile? File { get; set; } = file;

    /// <summary>Whether the file matches its hash; null if this run has not read it.</summary>
    public bool? IsSound { get; set; }

    /// <summary>Whether this run has found that the store has archived the file, which can then not be read.</summary>
    public bool IsArchived { get; set; }

    /// <summary>Of a damaged pack, the offsets of the blocks that are still good.</summary>
    public SortedSet<int>? GoodOffsets { get; set; }

    /// <summary>The bytes of the blocks that walks have needed.</summary>
    public long NeededBytes { get; set; }
}

/// <summary>The mode in which an <see cref="Archive"/> is opened.</summary>
internal sealed record ArchiveOptions
{
    /// <summary>Whether local copies may stand in for the stored files.</summary>
    public bool UsesCache { get; init; }

    /// <summary>The packs that are read and hashed, so that their damaged blocks count as missing; null for none.</summary>
    public PackSubset? HashedPacks { get; init; }

    /// <summary>Whether the blocks in archived packs count as missing.</summary>
    public bool RejectsArchived { get; init; }

    /// <summary>Receives the rows of the packs that no index file covers; null for a reader.</summary>
    public IndexWriter? IndexWriter { get; init; }
}

/// <summary>
/// The blocks of a location as they were when it was opened, together with those that this run has added. Not thread-safe.
/// </summary>
internal sealed class Archive : IDisposable
{
    private readonly BackupContext _context;
    private readonly ArchiveOptions _options;
    private readonly List<Pack> _packs = [];
    private readonly List<string> _damagedIndexFiles = [];
    private readonly LeafReader _leaves;
    private int _storedPacks;
    private bool _hasWarnedOfArchived;

    private Archive(BackupContext context, ArchiveOptions options)
    {
        (_context, _options) = (context, options);
        Files = new(context.Store, options.UsesCache ? context.CacheDirectory : null);
        Index = new(context.CacheDirectory, context.IndexRows, IsSoundAsync);
        Nodes = new(context.CacheDirectory, Files);
        _leaves = new(context.Store);
    }

    public bool RejectsArchived => _options.RejectsArchived;

    public FileCache Files { get; }

    public BlockIndex Index { get; }

    public NodeReader Nodes { get; }

    public IReadOnlyList<Pack> Packs => _packs;

    /// <summary>The names of the index files and packs in which this run has found damage.</summary>
    public IEnumerable<string> DamagedFiles =>
        _damagedIndexFiles.Concat(_packs.Where(static pack => pack.IsSound == false).Select(static pack => pack.File!.Name));

    /// <exception cref="FileNotFoundException">A concurrent prune has deleted a file. Open the archive again.</exception>
    public static async Task<Archive> OpenAsync(BackupContext context, ArchiveOptions options, CancellationToken cancellationToken)
    {
        var archive = new Archive(context, options);
        try
        {
            await archive.LoadAsync(cancellationToken);
            return archive;
        }
        catch
        {
            archive.Dispose();
            throw;
        }
    }

    /// <summary>Runs the work of a reader, who takes no lock, again when a concurrent prune has deleted one of its files.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> work)
    {
        const int MaxAttempts = 4;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await work();
            }
            catch (FileNotFoundException) when (attempt < MaxAttempts)
            {
                // The blocks that are still needed are in other packs now.
            }
        }
    }

    /// <summary>Reserves the number of a pack that this run writes.</summary>
    public Pack AddPack()
    {
        _packs.Add(new(_packs.Count, null) { IsSound = true });
        return _packs[^1];
    }

    /// <summary>Reads a block; null if it is damaged or archived. Its bytes are valid until the next read.</summary>
    public async ValueTask<Block?> ReadAsync(IndexRow row, CancellationToken cancellationToken)
    {
        var pack = _packs[row.Pack];
        if (row.HasLinks)
            return await Nodes.ReadAsync(pack, row, cancellationToken);

        // Of the leaves that this run has added, only those with unknown links are asked for, and their pack may not be stored yet.
        if (row.Pack >= _storedPacks)
            return default(Block);
        try
        {
            var block = pack.IsArchived ? null : await _leaves.ReadAsync(pack, row, cancellationToken);
            if (block is null && !pack.IsArchived)
                pack.IsSound = false;
            return block;
        }
        catch (ArchivedFileException error)
        {
            NoteArchived(pack, error);
            return null;
        }
    }

    /// <summary>Reads a whole pack and notes whether it is sound. The bytes are valid until the next read of a file.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadPackAsync(Pack pack, CancellationToken cancellationToken)
    {
        var (bytes, isSound) = await Files.ReadAsync(pack.File!.Name, pack.File.Size, cancellationToken);
        pack.IsSound = isSound;
        return bytes;
    }

    /// <summary>Does the same, but returns null for a pack that is archived.</summary>
    public async Task<ReadOnlyMemory<byte>?> TryReadPackAsync(Pack pack, CancellationToken cancellationToken)
    {
        try
        {
            if (!pack.IsArchived)
                return await ReadPackAsync(pack, cancellationToken);
        }
        catch (ArchivedFileException error)
        {
            NoteArchived(pack, error);
        }

        return null;
    }

    public void Dispose()
    {
        Index.Dispose();
        Nodes.Dispose();
    }

    private async Task LoadAsync(CancellationToken cancellationToken)
    {
        // A listing takes time, so it can miss both a pack that prune deletes and the one that replaces it. Prune changes the index between
        // these two steps.
        var indexFiles = await _context.Store.ListKindAsync(FileKind.Index, cancellationToken);
        var packFiles = await _context.Store.ListKindAsync(FileKind.Pack, cancellationToken);
        var isReader = _options.IndexWriter is null;
        if (isReader && !indexFiles.SequenceEqual(await _context.Store.ListKindAsync(FileKind.Index, cancellationToken)))
            throw new FileNotFoundException($"the index in {_context.Store.Location} keeps changing. Try again later");
        Files.Retain(indexFiles.Concat(packFiles));
        _packs.AddRange(packFiles.OrderBy(static file => file.Modified).Select(static (file, number) => new Pack(number, file)));
        _storedPacks = _packs.Count;
        foreach (var pack in _packs.Where(pack => RejectsArchived && pack.File!.MayBeArchived))
            pack.IsArchived = await _context.Store.IsArchivedAsync(pack.File!.Name, cancellationToken);
        if (_options.HashedPacks is { } subset)
            await HashPacksAsync(subset.Choose(_packs.FindAll(static pack => !pack.IsArchived)), cancellationToken);

        var byName = _packs.ToDictionary(static pack => pack.File!.Name);
        var covered = new HashSet<Pack>();
        foreach (var (done, file) in indexFiles.Index())
        {
            _context.ReportProgress(new(BackupStage.ReadingIndex, done, indexFiles.Count));
            var (bytes, isSound) = await Files.ReadCachedAsync(file.Name, file.Size, cancellationToken);
            if (isSound && IndexFile.Parse(bytes.Span) is { } index)
            {
                var packs = index.Packs.Select(pack => byName.GetValueOrDefault(pack.Name)).ToArray();
                await LoadIndexFileAsync(index, packs, cancellationToken);
                covered.UnionWith(packs.OfType<Pack>());
            }
            else
            {
                _damagedIndexFiles.Add(file.Name);
            }
        }

        var omitted = _packs.Except(covered).Where(static pack => !pack.IsArchived).ToArray();
        foreach (var (done, pack) in omitted.Index())
        {
            _context.ReportProgress(new(BackupStage.ReadingPacks, done, omitted.Length));
            await LoadOmittedPackAsync(pack, cancellationToken);
        }

        await Index.FinishLoadingAsync(cancellationToken);
    }

    private void NoteArchived(Pack pack, ArchivedFileException error)
    {
        if (!_hasWarnedOfArchived)
            _context.Warn(error.Message);
        (pack.IsArchived, _hasWarnedOfArchived) = (true, true);
    }

    private async Task HashPacksAsync(List<Pack> packs, CancellationToken cancellationToken)
    {
        long bytes = 0;
        foreach (var (done, pack) in packs.Index())
        {
            _context.ReportProgress(new(BackupStage.ReadingPacks, done, packs.Count, bytes));
            bytes += (await ReadPackAsync(pack, cancellationToken)).Length;
        }
    }

    /// <summary>Loads the rows of an index file, except for those of absent packs and of blocks that are known to be damaged.</summary>
    private async Task LoadIndexFileAsync(IndexFile index, Pack?[] packs, CancellationToken cancellationToken)
    {
        ILookup<int, IndexRow>? rowsOfPacks = null;
        foreach (var (position, pack) in packs.Index())
        {
            if (pack is null || (pack.IsSound != false && pack.File!.Size == index.Packs[position].Size))
                continue;
            var bytes = await ReadPackAsync(pack, cancellationToken);
            if (pack.IsSound == true)
                continue;
            rowsOfPacks ??= index.Rows.ToLookup(static row => row.Pack);
            var good =
                rowsOfPacks[position].Where(row => row.Offset < bytes.Length && PackFormat.Read(bytes[row.Offset..], row) is not null);
            (pack.GoodOffsets ??= []).UnionWith(good.Select(static row => row.Offset));
        }

        var rows = index.Rows.Where(row => packs[row.Pack] is { } pack && pack.GoodOffsets?.Contains(row.Offset) != false);
        await Index.LoadAsync(rows.Select(row => row with { Pack = packs[row.Pack]!.Number }), index.Rows.Count, cancellationToken);
    }

    /// <summary>Indexes a pack of an interrupted run, or one whose index file is lost.</summary>
    private async Task LoadOmittedPackAsync(Pack pack, CancellationToken cancellationToken)
    {
        var bytes = await ReadPackAsync(pack, cancellationToken);
        var rows = PackFormat.Scan(bytes, pack.Number).Select(static entry => entry.Row).ToList();
        rows.Sort(IndexRow.CompareKeys);

        // A damaged pack stays out of the index files, so that every run notices it until it is repaired.
        if (pack.IsSound == false)
            pack.GoodOffsets = [.. rows.Select(static row => row.Offset)];
        else if (_options.IndexWriter is { } writer)
            await writer.AddAsync(new(pack.File!.Name, bytes.Length), rows, cancellationToken);
        await Index.LoadAsync(rows, rows.Count, cancellationToken);
    }

    private async ValueTask<bool> IsSoundAsync(IndexRow row, CancellationToken cancellationToken)
    {
        // Duplicates come by the pack, from an interrupted prune, so one read of the pack saves many of blocks.
        var pack = _packs[row.Pack];
        if ((pack.IsSound is null && await TryReadPackAsync(pack, cancellationToken) is null) || pack.IsSound == true)
            return !pack.IsArchived;
        var bytes = new byte[row.Length];
        var length = await _context.Store.ReadAsync(pack.File!.Name, row.Offset, bytes, cancellationToken);
        return PackFormat.Read(bytes.AsMemory(0, length), row) is not null;
    }
}
