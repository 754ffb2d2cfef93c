namespace Cluster.Backup;

/// <summary>The result of <c>backup verify</c>.</summary>
/// <param name="Backups">The backups that were checked.</param>
/// <param name="DamagedFiles">The number of damaged or missing files that were found and not repaired.</param>
/// <param name="RepairedFiles">The number of damaged packs and index files that were replaced.</param>
public sealed record VerifyResult(IReadOnlyList<VerifiedBackup> Backups, int DamagedFiles, int RepairedFiles)
{
    /// <summary>The number of needed packs that cannot be read until they are thawed.</summary>
    public int ArchivedFiles { get; init; }

    public bool IsSound => DamagedFiles == 0 && Backups.All(static backup => backup.Failed == 0);
}

/// <summary>The counts of the pins of a checked backup.</summary>
/// <param name="Id">The backup.</param>
/// <param name="Pins">All its pins.</param>
/// <param name="Failed">The pins that lack content which they should have. If the lists are unreadable, all unchecked pins count.</param>
/// <param name="Pending">The pins that lack content because the cluster never had it.</param>
/// <param name="Removed">The pins that lack content because they were removed while the backup ran.</param>
public sealed record VerifiedBackup(string Id, long Pins, long Failed, long Pending, long Removed)
{
    /// <summary>The pins that have all their blocks.</summary>
    public long Saved => Math.Max(0, Pins - Failed - Pending - Removed);
}

/// <summary>Checks that a location has the content of its backups. It reads the store itself and never a cached copy.</summary>
public static class BackupVerifier
{
    /// <param name="context">The location.</param>
    /// <param name="id">The backup to check; null for all.</param>
    /// <param name="hashed">The packs to hash; null for none. The packs of blocks with links are always read.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    public static Task<VerifyResult> VerifyAsync(
        BackupContext context, string? id, PackSubset? hashed, CancellationToken cancellationToken) =>
        Archive.RetryAsync(async () =>
        {
            var catalog = await Catalog.ReadAsync(context.Store, cancellationToken);
            catalog.ThrowIfEmpty();
            var backups = id is null ? catalog.Backups : [catalog.Find(id)];
            using var archive = await Archive.OpenAsync(context, new() { HashedPacks = hashed, RejectsArchived = true }, cancellationToken);
            var walker = new DagWalker(archive, isGrowing: false);
            var verified = new List<VerifiedBackup>();
            foreach (var backup in backups)
            {
                // A concurrent prune removes a manifest before its content, which is then no longer missed.
                if (await ExistsAsync(context.Store, backup, cancellationToken))
                    verified.Add(await WalkAsync(context, walker, backup, includesUnsaved: true, cancellationToken));
            }

            if (verified.Count == 0 && backups.Count > 0)
                throw new FileNotFoundException($"the backups in {context.Store.Location} were removed during the check. Try again");
            string[] damage = [.. catalog.Errors, .. archive.DamagedFiles.Select(static name => $"{name} is damaged")];
            Array.ForEach(damage, context.Warn);
            foreach (var backup in backups.Where(static backup => backup.Manifest.Partial))
                context.Warn($"the backup {backup.Id} is partial, so it may lack pins that the cluster had.");
            var archived = archive.Packs.Count(static pack => pack is { IsArchived: true, NeededBytes: > 0 });
            return new VerifyResult(verified, damage.Length, RepairedFiles: 0) { ArchivedFiles = archived };
        });

    /// <summary>
    /// Hashes every pack, replaces the damaged ones with their good blocks, renews the index, and then checks the backups.
    /// </summary>
    public static async Task<VerifyResult> RepairAsync(BackupContext context, string? id, CancellationToken cancellationToken)
    {
        (await Catalog.ReadAsync(context.Store, cancellationToken)).Find(id);
        await using var store = await LockedStore.AcquireAsync(context, cancellationToken);
        context = context with { Store = store };
        var indexWriter = new IndexWriter(context);
        string[] repaired;
        var options = new ArchiveOptions { HashedPacks = PackSubset.All, RejectsArchived = true, IndexWriter = indexWriter };
        using (var archive = await Archive.OpenAsync(context, options, cancellationToken))
        {
            repaired = [.. archive.DamagedFiles];
            await using var rewriter = new PackRewriter(context, archive, indexWriter);
            foreach (var pack in archive.Packs.Where(static pack => pack.IsSound == false).ToArray())
                await rewriter.SalvageAsync(pack, cancellationToken);
            await rewriter.CommitAsync(cancellationToken);
        }

        foreach (var name in repaired)
            context.Warn($"{name} was damaged, and is replaced by what was still good in it");
        return await VerifyAsync(context, id, hashed: null, cancellationToken) with { RepairedFiles = repaired.Length };
    }

    /// <summary>Walks all pins of a backup, which marks their blocks, and reports those that lack content.</summary>
    /// <param name="context">The location.</param>
    /// <param name="walker">The walker.</param>
    /// <param name="backup">The backup.</param>
    /// <param name="includesUnsaved">Whether a pin that had already failed in <c>create</c> is reported.</param>
    /// <param name="cancellationToken">Cancels the walk.</param>
    internal static async Task<VerifiedBackup> WalkAsync(
        BackupContext context, DagWalker walker, StoredBackup backup, bool includesUnsaved, CancellationToken cancellationToken)
    {
        long done = 0, failed = 0, pending = 0, removed = 0;
        try
        {
            await foreach (var (entry, unsaved) in ListReader.ReadAsync(context.Store, backup.Manifest, cancellationToken))
            {
                if (!entry.IsNewPin)
                    continue;
                var isExpected = unsaved is null || (includesUnsaved && unsaved.Kind == ProblemKind.Failed);
                var fault = await walker.FindFaultAsync(entry.Content, cancellationToken);
                pending += fault is not null && unsaved?.Kind == ProblemKind.Pending ? 1 : 0;
                removed += fault is not null && unsaved?.Kind == ProblemKind.Removed ? 1 : 0;
                if (fault is not null && isExpected)
                {
                    failed++;
                    var reason = unsaved is null ? fault : $"it could not be saved: {unsaved.Reason}";
                    context.ReportProblem(new(entry.Cid, ProblemKind.Failed, $"in {backup.Id}, {reason}"));
                }

                context.ReportProgress(new(BackupStage.WalkingPins, ++done, backup.Manifest.Pins));
            }
        }
        catch (BackupException error)
        {
            if (!await ExistsAsync(context.Store, backup, cancellationToken))
                throw new FileNotFoundException($"the backup {backup.Id} was removed during the check. Try again", error);
            context.Warn($"the backup {backup.Id} cannot be read: {error.Message}");
            failed += Math.Max(1, backup.Manifest.Pins - done);
        }

        return new(backup.Id, backup.Manifest.Pins, failed, pending, removed);
    }

    private static async Task<bool> ExistsAsync(IBackupStore store, StoredBackup backup, CancellationToken cancellationToken) =>
        (await store.ListKindAsync(FileKind.Manifest, cancellationToken)).Exists(file => file.Name == FileNames.Manifest(backup.Id));
}
