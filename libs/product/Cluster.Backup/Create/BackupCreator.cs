namespace Cluster.Backup;

/// <summary>A finished run of <c>backup create</c>, with what it has added to the packs.</summary>
public sealed record CreateResult(string Id, Manifest Manifest, long AddedBlocks, long AddedBytes);

/// <summary>The facts that a backup records beside the pinset.</summary>
public sealed record CreateOptions
{
    public IReadOnlyList<SavedWebhook> Webhooks { get; init; } = [];

    /// <summary>The ID of the cluster; null if its peer cannot tell.</summary>
    public string? Cluster { get; init; }

    /// <summary>The IDs of backups that the cluster knows as its own. They connect it with the backups of an older release.</summary>
    public IReadOnlyList<string> OwnBackups { get; init; } = [];

    public string? NamesSecret { get; init; }
}

/// <summary>
/// Makes one backup. It trusts no earlier manifest, but walks every pin in the stored blocks and fetches what is missing.
/// </summary>
public sealed class BackupCreator
{
    private readonly BackupContext _context;
    private readonly Archive _archive;
    private readonly PackWriter _packs;
    private readonly DagWalker _walker;
    private readonly ContentFetcher _fetcher;
    private readonly long _pins;
    private readonly Dictionary<ProblemKind, long> _problems = [];
    private long _done;
    private double _reported;

    private BackupCreator(BackupContext context, IBackupSource source, Archive archive, PackWriter packs, long pins)
    {
        (_context, _archive, _packs, _pins) = (context, archive, packs, pins);
        _walker = new(archive, isGrowing: true);
        _fetcher = new(source, archive, packs, ReportProgress);
    }

    /// <exception cref="BackupException">The location is foreign, damaged or locked.</exception>
    public static async Task<CreateResult> RunAsync(
        BackupContext context, IBackupSource source, CreateOptions options, CancellationToken cancellationToken)
    {
        if (options.NamesSecret is not null && !context.Store.IsEncrypted)
            throw new BackupException("only an encrypted backup can carry the secret of the names. Use a new location with --encrypt");
        (await Catalog.ReadAsync(context.Store, cancellationToken)).ThrowIfDamaged();
        await using var store = await LockedStore.AcquireAsync(context, cancellationToken);
        if (context.Store is EncryptedStore encrypted)
            await encrypted.MarkAsync(cancellationToken);
        context = context with { Store = store };
        var catalog = await Catalog.ReadAsync(store, cancellationToken);
        catalog.ThrowIfDamaged();
        var (earlier, time) = (catalog.Backups, context.Clock.GetUtcNow());
        var (lists, pins, records, isPartial) = await SavePinsetAsync(context, source, cancellationToken);

        var indexWriter = new IndexWriter(context);
        using var archive = await Archive.OpenAsync(context, new() { UsesCache = true, IndexWriter = indexWriter }, cancellationToken);
        await using var packs = new PackWriter(context, archive, indexWriter);
        var creator = new BackupCreator(context, source, archive, packs, pins);
        var unsaved = await creator.SaveContentAsync(lists, cancellationToken);
        await packs.FlushAsync(cancellationToken);
        foreach (var name in archive.DamagedFiles)
            context.Warn($"{name} is damaged. Run \"backup verify --repair\", and then this command again");

        // The oldest packs are archived first, and asking about each would take a request for each.
        if (archive.Packs.FirstOrDefault(static pack => pack is { NeededBytes: > 0, File.MayBeArchived: true }) is { } oldest
            && await store.IsArchivedAsync(oldest.File!.Name, cancellationToken))
        {
            context.Warn($"this backup needs archived packs, so it cannot be restored as it is. {ArchivedFileException.Advice}.");
        }

        var continued = earlier.LastOrDefault(backup =>
            backup.Manifest.Cluster is null && (backup.Cluster == options.Cluster || options.OwnBackups.Contains(backup.Id)));

        // The secret is often given only once, by hand, and a prune will remove that backup.
        var namesSecret = options.NamesSecret ?? earlier
            .Where(backup => backup.Cluster == (options.Cluster ?? StoredBackup.UnknownCluster) || backup == continued)
            .Select(static backup => backup.Manifest.NamesSecret)
            .LastOrDefault(static secret => secret is not null);
        var manifest = new Manifest
        {
            Version = Manifest.GetVersion(store),
            Number = earlier.Count == 0 ? 1 : earlier[^1].Manifest.Number + 1,
            Time = time,
            Pins = pins,
            Records = records,
            Failed = creator._problems.GetValueOrDefault(ProblemKind.Failed),
            Pending = creator._problems.GetValueOrDefault(ProblemKind.Pending),
            Removed = creator._problems.GetValueOrDefault(ProblemKind.Removed),
            Bytes = archive.Packs.Sum(static pack => pack.NeededBytes),
            Lists = lists,
            Unsaved = unsaved,
            Webhooks = options.Webhooks,
            Cluster = options.Cluster,
            Continues = options.Cluster is null ? null : continued?.Manifest.Number,
            Partial = isPartial,
            NamesSecret = namesSecret,
        };
        return new(await creator.CommitAsync(store, manifest, cancellationToken), manifest, packs.AddedBlocks, packs.AddedBytes);
    }

    private static async Task<(IReadOnlyList<ListReference> Lists, long Pins, long Records, bool IsPartial)> SavePinsetAsync(
        BackupContext context, IBackupSource source, CancellationToken cancellationToken)
    {
        using var writer = new ListWriter(context.Store);
        var (splitter, parser) = (new LineSplitter(), new PinsetParser());
        long pins = 0, records = 0;
        var isPartial = false;
        try
        {
            await foreach (var piece in source.ExportPinsetAsync(cancellationToken))
            {
                isPartial |= piece.IsPartial;
                foreach (var entry in splitter.Split(piece.Lines).Select(parser.Parse))
                {
                    pins += entry.IsNewPin ? 1 : 0;
                    records += entry.IsRecord ? 1 : 0;
                    await writer.AddAsync(entry.Line, cancellationToken);
                }

                context.ReportProgress(new(BackupStage.ReadingPinset, pins));
            }

            splitter.Finish();
        }
        catch (FormatException error)
        {
            throw new BackupException($"the peer has sent an invalid pinset: {error.Message}. Try another peer with --host", error);
        }

        return (await writer.FinishAsync(cancellationToken), pins, records, isPartial);
    }

    /// <summary>Saves the blocks of all pins, and returns the lists of those that stay unsaved.</summary>
    private async Task<IReadOnlyList<ListReference>> SaveContentAsync(
        IReadOnlyList<ListReference> lists, CancellationToken cancellationToken)
    {
        using var retries = new RetryQueue(_context.CacheDirectory);
        var incomplete = ListReader.ReadEntriesAsync(_context.Store, lists, cancellationToken)
            .Where(static entry => entry.IsNewPin)
            .Select(static entry => new IncompletePin(entry.Cid, entry.Content))
            .Where(async (pin, token) => await FindFaultAsync(pin, token) is not null);
        await foreach (var group in incomplete.Chunk(ContentFetcher.BatchSize))
        {
            // The holders of the shards have the blocks of a sharded file, so its root waits until those have had their turn.
            await _fetcher.FetchAsync(Array.FindAll(group, static pin => !pin.IsSharded), asksForEachPin: false, cancellationToken);
            foreach (var pin in group)
            {
                if (await FindFaultAsync(pin, cancellationToken) is not null)
                    retries.Add(pin);
            }
        }

        using var unsaved = new ListWriter(_context.Store);
        foreach (var group in retries.ReadAll().Chunk(ContentFetcher.BatchSize))
        {
            await _fetcher.FetchAsync(Array.FindAll(group, static pin => !pin.IsSharded), asksForEachPin: true, cancellationToken);
            await _fetcher.FetchAsync(Array.FindAll(group, static pin => pin.IsSharded), asksForEachPin: true, cancellationToken);
            foreach (var pin in group)
            {
                if (await FindFaultAsync(pin, cancellationToken) is not { } fault)
                    continue;
                var problem = pin.Problem ?? new(pin.Cid, ProblemKind.Failed, fault);
                _problems[problem.Kind] = _problems.GetValueOrDefault(problem.Kind) + 1;
                _context.ReportProblem(problem);
                _done++;
                ReportProgress();
                await unsaved.AddAsync(ListReader.FormatProblem(problem), cancellationToken);
            }
        }

        return await unsaved.FinishAsync(cancellationToken);
    }

    /// <summary>Returns what a pin lacks. A pin that lacks nothing counts as done.</summary>
    private async ValueTask<string?> FindFaultAsync(IncompletePin pin, CancellationToken cancellationToken)
    {
        var fault = await _walker.FindFaultAsync(pin.Content, cancellationToken);
        _done += fault is null ? 1 : 0;
        ReportProgress();
        return fault;
    }

    private void ReportProgress()
    {
        // Fetched pins are counted again when they are checked, and the bar should not move back meanwhile.
        _reported = Math.Clamp(_done + _fetcher.Progress, _reported, _pins);
        _context.ReportProgress(new(BackupStage.WalkingPins, _reported, _pins, _packs.AddedBytes));
    }

    private async Task<string> CommitAsync(LockedStore store, Manifest manifest, CancellationToken cancellationToken)
    {
        var stored = (await store.ListKindAsync(FileKind.Pack, cancellationToken))
            .Select(static file => (file.Name, file.Size)).ToHashSet();

        // A pack that was cut off can be written again under its name, so the packs of this run are compared by that alone.
        var names = stored.Select(static file => file.Name).Where(_packs.Written.Contains).ToHashSet();
        foreach (var file in _archive.Packs.Where(static pack => pack.NeededBytes > 0).Select(static pack => pack.File!))
        {
            if (!stored.Contains((file.Name, file.Size)) && !names.Contains(file.Name))
                throw new BackupException($"{file.Name} was deleted or changed while the backup ran. Run the command again");
        }

        // No manifest names the lists yet, so a prune that had no room for its lock may have taken them for garbage.
        var lists = (await store.ListKindAsync(FileKind.List, cancellationToken)).Select(static file => file.Name);
        if (manifest.Lists.Concat(manifest.Unsaved).Select(static list => list.Name).Except(lists).FirstOrDefault() is { } lost)
            throw new BackupException($"{lost} was deleted while the backup ran. Run the command again");

        await store.ConfirmAsync(cancellationToken);
        var hash = await store.WriteHashedAsync(each => FileNames.Manifest(manifest.GetId(each)), manifest.ToBytes(), cancellationToken);

        // If the write has outlasted the lock, a prune may have run meanwhile, and this run must not report a success.
        await store.ConfirmAsync(cancellationToken);
        return manifest.GetId(hash);
    }
}
