using Cluster.Backup;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Backups;

/// <summary><c>backup verify</c> and <c>backup prune</c>, which need no peer.</summary>
internal static class MaintenanceCommands
{
    public static async Task VerifyAsync(BackupSession session, CancellationToken cancellationToken)
    {
        var repairs = session.Invocation.Boolean("repair");
        var readsData = repairs || session.Invocation.Boolean("read-data");
        var result = repairs
            ? await BackupVerifier.RepairAsync(session.Context, session.Id, cancellationToken)
            : await BackupVerifier.VerifyAsync(session.Context, session.Id, readsData, cancellationToken);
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

        if (result.IsSound)
            return;
        throw BackupSession.CreateIncompleteError(result.DamagedFiles > 0
            ? $"the location has {HumanReadable.Count(result.DamagedFiles, "damaged file")}. "
                + "If they are packs, run \"backup verify --repair\" and then \"backup create\". Otherwise follow the notes above"
            : "some pins lack content. \"backup create\" fetches it again if the cluster still has those pins");
    }

    public static async Task PruneAsync(BackupSession session, CancellationToken cancellationToken)
    {
        var keep = session.Invocation.Integer("keep");
        if (keep < 1)
            throw new CommandException("parsing arguments", "give --keep with the number of backups that stay, which is at least 1");
        var result = await BackupPruner.RunAsync(session.Context, keep, session.Invocation.Boolean("force"), cancellationToken);
        if (result.Failed > 0)
        {
            throw BackupSession.CreateIncompleteError(
                "nothing was removed, because the backups that would stay have lost content. "
                + "Run \"backup verify --repair\" and \"backup create\". If an older one stays incomplete, use a lower --keep");
        }

        session.Print(
            $"Removed {HumanReadable.Count(result.Removed.Count, "backup")} and kept {result.Kept}, "
            + $"which has freed {BackupSession.FormatBytes(result.FreedBytes)}.",
            ("removed", result.Removed.Count),
            ("kept", result.Kept),
            ("deleted_packs", result.DeletedPacks),
            ("freed_bytes", result.FreedBytes));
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
