using Cluster.Backup;
using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Backups;

/// <summary><c>backup verify</c> and <c>backup prune</c>, which need no peer.</summary>
internal static class MaintenanceCommands
{
    public static async Task VerifyAsync(BackupSession session, CancellationToken cancellationToken)
    {
        var repairs = session.Invocation.Boolean("repair");
        var readsData = repairs || session.Invocation.Boolean("read-data");
        var subset = !session.Invocation.IsGiven("read-data-subset") ? null
            : readsData ? throw new CommandException("parsing arguments", "--read-data and --repair read all data, so give no subset")
            : PackSubset.Parse(session.Invocation.Text("read-data-subset"), Random.Shared)
                ?? throw new CommandException("parsing arguments", "--read-data-subset takes a part such as 1/12, or a share such as 10%");
        var result = repairs
            ? await BackupVerifier.RepairAsync(session.Context, session.Id, cancellationToken)
            : await BackupVerifier.VerifyAsync(session.Context, session.Id, readsData ? PackSubset.All : subset, cancellationToken);
        foreach (var backup in result.Backups)
        {
            session.Print(
                $"{backup.Id}: {HumanReadable.Count(backup.Pins, "pin")}, {Describe(backup, readsData)}",
                ("id", backup.Id),
                ("pins", backup.Pins),
                ("saved", backup.Saved),
                ("failed", backup.Failed),
                ("pending", backup.Pending),
                ("removed", backup.Removed));
        }

        if (result.IsSound && subset is not null && !session.Ctl.Json)
            session.Print($"{subset} of the data was read, and is intact.");
        if (result.IsSound)
            return;
        if (result is { ArchivedFiles: > 0, DamagedFiles: 0 })
        {
            throw BackupSession.CreateIncompleteError(
                $"the backups need {HumanReadable.Count(result.ArchivedFiles, "archived pack")}. {ArchivedFileException.Advice}");
        }

        throw BackupSession.CreateIncompleteError(result.DamagedFiles > 0
            ? $"the location has {HumanReadable.Count(result.DamagedFiles, "damaged file")}. "
                + "If they are packs, run \"backup verify --repair\" and then \"backup create\". Otherwise follow the notes above"
            : "some pins lack content. \"backup create\" fetches it again if the cluster still has those pins");
    }

    public static async Task PruneAsync(BackupSession session, CancellationToken cancellationToken)
    {
        var (policy, isDryRun) = (ReadPolicy(session.Invocation), session.Invocation.Boolean("dry-run"));
        var result = await WithRoomForCacheAsync(session, context => isDryRun
            ? BackupPruner.PlanAsync(context, policy, cancellationToken)
            : BackupPruner.RunAsync(context, policy, cancellationToken));
        if (result.Failed > 0)
        {
            throw BackupSession.CreateIncompleteError(
                "nothing was removed, because the backups that would stay have lost content. "
                + "Run \"backup verify --repair\" and \"backup create\". If an older one stays incomplete, use a lower --keep");
        }

        foreach (var id in isDryRun ? result.Removed : [])
            session.Print($"{id} would be removed", ("id", id), ("status", "removed"), ("dry_run", true));
        var hasVersions = await session.Context.Store.KeepsDeletedFilesAsync(cancellationToken);
        var (backups, freed) = (HumanReadable.Count(result.Removed.Count, "backup"), hasVersions ? 0 : result.FreedBytes);
        session.Print(
            isDryRun
                ? $"Would remove {backups} and keep {result.Kept}, which would free {BackupSession.FormatBytes(freed)}."
                : $"Removed {backups} and kept {result.Kept}, which has freed {BackupSession.FormatBytes(freed)}.",
            ("removed", result.Removed.Count),
            ("kept", result.Kept),
            ("deleted_packs", result.DeletedPacks),
            ("freed_bytes", freed),
            ("dry_run", isDryRun));
        if (hasVersions)
        {
            session.Note($"the bucket keeps versions, so deleting {BackupSession.FormatBytes(result.FreedBytes)} frees nothing until "
                + "a rule of its life cycle removes the noncurrent versions.");
        }

        if (result.LacksRoom)
        {
            throw BackupSession.CreateIncompleteError(
                "the location is too full to finish. Free 50 MB there or raise its quota, and run the command again");
        }
    }

    private static RetentionPolicy ReadPolicy(Invocation invocation)
    {
        var policy = new RetentionPolicy
        {
            Last = Count("keep"),
            Daily = Count("keep-daily"),
            Weekly = Count("keep-weekly"),
            Monthly = Count("keep-monthly"),
            Cluster = invocation.IsGiven("cluster") ? invocation.Text("cluster") : null,
            RemovedCluster = invocation.IsGiven("remove-cluster") ? invocation.Text("remove-cluster") : null,
            Force = invocation.Boolean("force"),
        };
        return policy.HasRules || policy.RemovedCluster is not null ? policy : throw new CommandException(
            "parsing arguments", "give --keep, --keep-daily, --keep-weekly or --keep-monthly with the number of backups that stay");

        int Count(string name) => invocation.Text(name) switch
        {
            _ when !invocation.IsGiven(name) => 0,
            "unlimited" => int.MaxValue,
            var text when GoParse.TryInteger(text, out var count, out _) && count >= 0 => (int)Math.Min(count, int.MaxValue),
            _ => throw new CommandException("parsing arguments", $"--{name} takes \"unlimited\" or a number, which must not be negative"),
        };
    }

    /// <summary>The cache may be on the very disk that has to be pruned. The work is then repeated with a cache in memory.</summary>
    private static async Task<PruneResult> WithRoomForCacheAsync(BackupSession session, Func<BackupContext, Task<PruneResult>> prune)
    {
        const string SharedMemory = "/dev/shm";
        try
        {
            return await prune(session.Context);
        }
        catch (CacheException error) when (error.IsFull && !session.Context.Store.IsRemote && Directory.Exists(SharedMemory))
        {
            // For a directory, the cache has only files without names, so nothing stays behind.
            return await prune(session.Context with { CacheDirectory = SharedMemory });
        }
    }

    private static string Describe(VerifiedBackup backup, bool readsData)
    {
        if (backup is { Failed: 0, Pending: 0, Removed: 0 })
            return readsData ? "all content is intact" : "no block is missing";
        (long Count, string Words)[] parts =
        [
            (backup.Saved, readsData ? "intact" : "with all blocks"),
            (backup.Failed, "with missing content"),
            (backup.Pending, "pending and not saved"),
            (backup.Removed, "removed and not saved"),
        ];
        return string.Join(", ", parts.Where(static part => part.Count > 0).Select(static part => $"{part.Count} {part.Words}"));
    }
}
