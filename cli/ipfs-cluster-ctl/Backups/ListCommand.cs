using Cluster.Backup;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Backups;

/// <summary><c>backup ls</c>.</summary>
internal static class ListCommand
{
    private const int PageSize = 1000;

    public static async Task RunAsync(BackupSession session, CancellationToken cancellationToken)
    {
        if (session.Invocation.Arguments.Count > 1)
        {
            await SavedContentCommands.ListAsync(session, cancellationToken);
            return;
        }

        var catalog = await Catalog.ReadAsync(session.Context.Store, cancellationToken);
        if (session.Id is { } id)
        {
            await ListPinsAsync(session, catalog.Find(id), cancellationToken);
            return;
        }

        catalog.ThrowIfEmpty();
        if (session.Ctl.Json)
        {
            foreach (var backup in catalog.Backups)
            {
                var manifest = backup.Manifest;
                session.Print(
                    string.Empty,
                    ("id", backup.Id),
                    ("time", HumanReadable.Time(manifest.Time)),
                    ("pins", manifest.Pins),
                    ("records", manifest.Records),
                    ("failed", manifest.Failed),
                    ("pending", manifest.Pending),
                    ("removed", manifest.Removed),
                    ("bytes", manifest.Bytes),
                    ("cluster", backup.Cluster),
                    ("partial", manifest.Partial));
            }
        }
        else
        {
            string[] titles = ["PINS", "FAILED", "PENDING", "SIZE"];
            var numbers = titles.Select(static title => new Table.Column(title) { IsNumber = true });
            var table = new Table(GetWidth(session), [new("ID"), new("TIME"), .. numbers, new("CLUSTER")]);
            session.Write(table.Format(catalog.Backups.Select(GetCells)));
        }

        catalog.ThrowIfDamaged();
    }

    private static string[] GetCells(StoredBackup backup) =>
    [
        backup.Id,
        HumanReadable.Time(backup.Manifest.Time),
        $"{backup.Manifest.Pins}",
        $"{backup.Manifest.Failed}",
        $"{backup.Manifest.Pending}",
        BackupSession.FormatBytes(backup.Manifest.Bytes),
        backup.Manifest.Partial ? $"{backup.Cluster} (partial)" : backup.Cluster,
    ];

    private static async Task ListPinsAsync(BackupSession session, StoredBackup backup, CancellationToken cancellationToken)
    {
        var table = new Table(GetWidth(session), new("CID"), new("STATUS"), new("NAME") { CanShorten = true });
        var pins = ListReader.ReadAsync(session.Context.Store, backup.Manifest, cancellationToken).Where(static pin => pin.Entry.IsNewPin);
        await foreach (var page in pins.Chunk(PageSize))
        {
            var rows = page.Select(static pin => (
                pin.Entry,
                Status: pin.Problem?.Kind.ToString().ToLowerInvariant() ?? "saved",
                Reason: pin.Problem?.Reason ?? string.Empty,
                Name: ReadName(pin.Entry)));
            if (!session.Ctl.Json)
            {
                session.Write(table.Format(rows.Select(static row => new[] { row.Entry.Cid.ToString(), row.Status, row.Name })));
                continue;
            }

            foreach (var (entry, status, reason, name) in rows)
            {
                var type = entry.Type.ToText();
                session.Print(string.Empty, ("cid", entry.Cid), ("type", type), ("name", name), ("status", status), ("reason", reason));
            }
        }
    }

    private static string ReadName(PinsetEntry entry)
    {
        try
        {
            return entry.ToPin().Options.Name;
        }
        catch (FormatException error)
        {
            throw new BackupException($"the entry of {entry.Cid} is invalid: {error.Message}. Use another backup", error);
        }
    }

    private static int GetWidth(BackupSession session) => session.Ctl.GetTableWidth(session.Invocation) ?? short.MaxValue;
}
