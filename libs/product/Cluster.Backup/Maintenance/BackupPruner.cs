namespace Cluster.Backup;

/// <summary>The result of <c>backup prune</c>.</summary>
/// <param name="Kept">The number of backups that stay.</param>
/// <param name="Removed">The IDs of the removed backups.</param>
/// <param name="DeletedPacks">The number of packs that were deleted, with or without a smaller replacement.</param>
/// <param name="FreedBytes">By how much the packs have shrunk.</param>
/// <param name="Failed">The pins that the kept backups have lost. If there are any, nothing was removed.</param>
public sealed record PruneResult(int Kept, IReadOnlyList<string> Removed, int DeletedPacks, long FreedBytes, long Failed);

/// <summary>Removes old backups, and the blocks that no other backup needs.</summary>
public static class BackupPruner
{
    /// <param name="context">The location.</param>
    /// <param name="keep">How many of the newest backups stay; at least 1.</param>
    /// <param name="force">Whether to remove a backup that has more than twice the pins of the newest.</param>
    /// <param name="cancellationToken">Cancels the work, which can be repeated.</param>
    /// <exception cref="BackupException">The location is foreign, damaged or locked, or the newest backup is too small.</exception>
    public static async Task<PruneResult> RunAsync(BackupContext context, int keep, bool force, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        await ChooseAsync(context.Store, keep, force, cancellationToken);
        await using var store = await LockedStore.AcquireAsync(context, cancellationToken);
        context = context with { Store = store };
        var (kept, old) = await ChooseAsync(store, keep, force, cancellationToken);

        var indexWriter = new IndexWriter(context);
        using var archive = await Archive.OpenAsync(context, new() { UsesCache = true, IndexWriter = indexWriter }, cancellationToken);
        var walker = new DagWalker(archive, isGrowing: false);
        long failed = 0;
        foreach (var backup in kept)
            failed += (await BackupVerifier.WalkAsync(context, walker, backup, includesUnsaved: false, cancellationToken)).Failed;

        // The blocks below an unreadable one would look like garbage, and an older backup may be the last good one.
        if (failed > 0)
            return new(kept.Length + old.Length, [], 0, 0, failed);

        await store.ConfirmAsync(cancellationToken);
        foreach (var backup in old)
            await store.DeleteAsync(FileNames.Manifest(backup.Id), cancellationToken);
        var (packs, bytes) = await DeleteGarbageAsync(context, archive, indexWriter, kept[^1].Written, cancellationToken);
        var lists = kept.SelectMany(static backup => backup.Manifest.Lists.Concat(backup.Manifest.Unsaved))
            .Select(static list => list.Name);
        foreach (var name in (await store.ListKindAsync(FileKind.List, cancellationToken)).Select(static file => file.Name).Except(lists))
            await store.DeleteAsync(name, cancellationToken);
        return new(kept.Length, [.. old.Select(static backup => backup.Id)], packs, bytes, Failed: 0);
    }

    private static async Task<(StoredBackup[] Kept, StoredBackup[] Old)> ChooseAsync(
        IBackupStore store, int keep, bool force, CancellationToken cancellationToken)
    {
        var catalog = await Catalog.ReadAsync(store, cancellationToken);
        var newest = catalog.Find(null);
        var old = catalog.Backups.SkipLast(keep).ToArray();

        // A cluster that has lost its pinset goes on making backups, and they must not push out the good ones.
        if (!force && Array.Find(old, backup => 2 * CountSaved(newest) < CountSaved(backup)) is { } larger)
        {
            throw new BackupException(
                $"the newest backup has saved {CountSaved(newest)} pins, less than half of the {CountSaved(larger)} in {larger.Id}. "
                + "Nothing was removed. If the pins were meant to go, add --force");
        }

        return ([.. catalog.Backups.TakeLast(keep)], old);
    }

    private static long CountSaved(StoredBackup backup) =>
        backup.Manifest.Pins - backup.Manifest.Failed - backup.Manifest.Pending - backup.Manifest.Removed;

    private static async Task<(int Packs, long Bytes)> DeleteGarbageAsync(
        BackupContext context, Archive archive, IndexWriter indexWriter, DateTimeOffset lastBackup, CancellationToken cancellationToken)
    {
        // Packs that are newer than the last backup are those of an interrupted run, which the next run continues.
        var wasteful = archive.Packs
            .Where(pack => pack.File!.Modified <= lastBackup && 4 * pack.NeededBytes < 3 * (pack.File.Size - PackFormat.Header.Length))
            .ToArray();
        await using var rewriter = new PackRewriter(context, archive, indexWriter);
        foreach (var (done, pack) in wasteful.Index())
        {
            context.ReportProgress(new(BackupStage.ReadingPacks, done, wasteful.Length));
            if (pack.NeededBytes == 0)
                rewriter.Drop(pack);
            else
                await rewriter.CompactAsync(pack, cancellationToken);
        }

        foreach (var pack in archive.Packs.Where(static pack => pack is { IsSound: false, NeededBytes: > 0 }))
            context.Warn($"{pack.File!.Name} is damaged. Run \"backup verify --repair\"");
        return await rewriter.CommitAsync(cancellationToken);
    }
}
