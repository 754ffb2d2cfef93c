namespace Cluster.Backup;

/// <summary>The result of <c>backup prune</c>.</summary>
/// <param name="Kept">The number of backups that stay.</param>
/// <param name="Removed">The IDs of the removed backups.</param>
/// <param name="DeletedPacks">The number of packs that were deleted, with or without a smaller replacement.</param>
/// <param name="FreedBytes">By how much the packs have shrunk.</param>
/// <param name="Failed">The pins that the kept backups have lost. If there are any, nothing was removed.</param>
public sealed record PruneResult(int Kept, IReadOnlyList<string> Removed, int DeletedPacks, long FreedBytes, long Failed)
{
    /// <summary>Whether garbage remains, because the location has no room to rewrite even one pack or its index.</summary>
    public bool LacksRoom { get; init; }
}

/// <summary>Removes old backups, and the blocks that no other backup needs.</summary>
public static class BackupPruner
{
    /// <summary>Returns what <see cref="RunAsync"/> would do. It takes no lock and changes nothing.</summary>
    public static Task<PruneResult> PlanAsync(BackupContext context, RetentionPolicy policy, CancellationToken cancellationToken) =>
        Archive.RetryAsync(async () =>
        {
            var (kept, old) = await ChooseAsync(context, policy, cancellationToken);
            using var archive = await Archive.OpenAsync(context, new() { UsesCache = true }, cancellationToken);
            if (await MarkAsync(context, archive, kept, cancellationToken) is > 0 and var failed)
                return new PruneResult(kept.Length + old.Length, [], 0, 0, failed);
            var packs = FindWasteful(archive, [.. kept, .. old]);
            return new(kept.Length, GetIds(old), packs.Length, packs.Sum(static pack => pack.File!.Size - pack.NeededBytes), Failed: 0);
        });

    /// <summary>Prunes a location, even a full one. The work can be cancelled and repeated.</summary>
    /// <exception cref="BackupException">The location is foreign, damaged or locked, or the newest backup is too small.</exception>
    public static async Task<PruneResult> RunAsync(BackupContext context, RetentionPolicy policy, CancellationToken cancellationToken)
    {
        await ChooseAsync(context, policy, cancellationToken);
        await using var store = new PruningStore(context);
        await store.BeginAsync(cancellationToken);
        context = context with { Store = store };
        var (kept, old) = await ChooseAsync(context, policy, cancellationToken);
        var before = await store.ListKindAsync(FileKind.Pack, cancellationToken);
        var (after, lacksRoom) = (before, true);

        // A round that runs out of room may have copied some packs, which the next round can then delete.
        for (var (isFull, hasChanged) = (false, true); lacksRoom && hasChanged; isFull = true)
        {
            try
            {
                if (await RemoveAsync(context, store, (kept, old), isFull, cancellationToken) is > 0 and var failed)
                    return new(kept.Length + old.Length, [], 0, 0, failed);
                lacksRoom = false;
            }
            catch (StoreFullException)
            {
                lacksRoom = true;
            }

            var earlier = after;
            after = await store.ListKindAsync(FileKind.Pack, cancellationToken);
            hasChanged = !isFull || Measure(after) != Measure(earlier);
        }

        var deleted = before.ExceptBy(after.Select(static file => file.Name), static file => file.Name).Count();
        return new(kept.Length, GetIds(old), deleted, Math.Max(0, Measure(before) - Measure(after)), Failed: 0) { LacksRoom = lacksRoom };

        static long Measure(List<StoredFile> files) => files.Sum(static file => file.Size);
    }

    private static string[] GetIds(StoredBackup[] backups) => Array.ConvertAll(backups, static backup => backup.Id);

    private static async Task<(StoredBackup[] Kept, StoredBackup[] Old)> ChooseAsync(
        BackupContext context, RetentionPolicy policy, CancellationToken cancellationToken) =>
        policy.Choose(await Catalog.ReadAsync(context.Store, cancellationToken), context.Clock.LocalTimeZone);

    /// <summary>Marks the blocks that the kept backups need, and returns the number of pins that have lost some.</summary>
    private static async Task<long> MarkAsync(
        BackupContext context, Archive archive, StoredBackup[] kept, CancellationToken cancellationToken)
    {
        var walker = new DagWalker(archive, isGrowing: false);
        long failed = 0;
        foreach (var backup in kept)
            failed += (await BackupVerifier.WalkAsync(context, walker, backup, includesUnsaved: false, cancellationToken)).Failed;
        return failed;
    }

    private static Pack[] FindWasteful(Archive archive, StoredBackup[] backups)
    {
        // Packs that are newer than the last backup are those of an interrupted run, which the next run continues.
        var lastBackup = backups.MaxBy(static backup => backup.Manifest.Number)!.Written;
        return [.. archive.Packs.Where(pack => pack.File!.Modified <= lastBackup && !pack.IsArchived
            && 4 * pack.NeededBytes < 3 * (pack.File.Size - PackFormat.Header.Length))];
    }

    /// <summary>
    /// Deletes all that it can before it writes. In a full location it also replaces one pack at a time, the cheapest first. Returns the
    /// number of pins that the kept backups have lost.
    /// </summary>
    private static async Task<long> RemoveAsync(
        BackupContext context,
        PruningStore store,
        (StoredBackup[] Kept, StoredBackup[] Old) backups,
        bool isFull,
        CancellationToken cancellationToken)
    {
        var indexWriter = new IndexWriter(context);
        var options = new ArchiveOptions { UsesCache = true, IndexWriter = isFull ? null : indexWriter };
        using var archive = await Archive.OpenAsync(context, options, cancellationToken);

        // The blocks below an unreadable one would look like garbage, and an older backup may be the last good one.
        if (await MarkAsync(context, archive, backups.Kept, cancellationToken) is > 0 and var failed)
            return failed;

        await store.ConfirmAsync(cancellationToken);
        foreach (var backup in backups.Old)
            await store.DeleteAsync(FileNames.Manifest(backup.Id), cancellationToken);
        var lists = backups.Kept.SelectMany(static backup => backup.Manifest.Lists.Concat(backup.Manifest.Unsaved))
            .Select(static list => list.Name);
        foreach (var name in (await store.ListKindAsync(FileKind.List, cancellationToken)).Select(static file => file.Name).Except(lists))
            await store.DeleteAsync(name, cancellationToken);

        var wasteful = FindWasteful(archive, [.. backups.Kept, .. backups.Old]);
        await using var rewriter = new PackRewriter(context, archive, indexWriter);
        Array.ForEach(Array.FindAll(wasteful, static pack => pack.NeededBytes == 0), rewriter.Drop);
        await rewriter.DeleteDroppedAsync(cancellationToken);
        var mixed = Array.FindAll(wasteful, static pack => pack.NeededBytes > 0);
        foreach (var (done, pack) in mixed.OrderBy(pack => isFull ? pack.NeededBytes : 0).Index())
        {
            context.ReportProgress(new(BackupStage.ReadingPacks, done, mixed.Length));
            await rewriter.CompactAsync(pack, cancellationToken);
            if (isFull)
                await rewriter.DeleteDroppedAsync(cancellationToken);
        }

        foreach (var pack in archive.Packs.Where(static pack => pack is { IsSound: false, NeededBytes: > 0 }))
            context.Warn($"{pack.File!.Name} is damaged. Run \"backup verify --repair\"");
        await rewriter.CommitAsync(cancellationToken);
        return 0;
    }
}
