using Cluster.Backup;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;
using Cluster.RestClient;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Ctl.Backups;

/// <summary><c>backup create</c>.</summary>
internal static class CreateCommand
{
    public static async Task RunAsync(BackupSession session, CancellationToken cancellationToken)
    {
        var warnAfter = ApiCommand.GetDuration(session.Invocation, "warn-after");
        if (warnAfter?.ToTimeSpan() < TimeSpan.Zero)
            throw new CommandException("parsing arguments", "--warn-after must not be negative; 0 turns the warnings off");
        var ifMissing = session.Invocation.Text("if-missing");
        if (ifMissing is not ("warn" or "refuse" or "accept"))
            throw new CommandException("parsing arguments", "--if-missing takes warn, refuse or accept");
        SecretFiles.CheckPath("--names-secret", session.Invocation.Text("names-secret"));
        var namesSecret = session.Invocation.Text("names-secret") is { Length: > 0 } path ? SecretFiles.ReadNamesSecret(path) : null;

        // This first call also shows that the peer responds and accepts the key, before the location is touched.
        var client = session.Ctl.Client;
        var webhooks = (await client.CallAsync<ListWebhooksResponse>(new ListWebhooksRequest(), cancellationToken)).Webhooks
            .Select(static webhook => new SavedWebhook(webhook.Name, webhook.Url, [.. webhook.Types_]));
        var history = await ClusterHistory.ReadAsync(session, cancellationToken);
        var isMissing = await CheckLocationAsync(session, history, ifMissing, cancellationToken);
        await history.IdentifyAsync(cancellationToken);
        if (session.NewKey is { } key)
        {
            var keyFile = Path.GetFullPath(session.Invocation.Text("key-file"));
            SecretFiles.Create(keyFile, key.ToFileText(session.Ctl.Clock.GetUtcNow()));
            session.Note($"a new key was written to {keyFile}, because that file did not exist. No other key will open this location.");
        }

        var options = new CreateOptions
        {
            Webhooks = [.. webhooks],
            Cluster = history.Cluster,
            OwnBackups = history.OwnBackups,
            NamesSecret = namesSecret,
        };
        var result = await BackupCreator.RunAsync(session.Context, new ApiBackupSource(client), options, cancellationToken);
        var manifest = result.Manifest;
        Print(session, result);
        if (manifest.Number == 1)
            NoteSecrets(session, manifest);
        if (!isMissing)
            await history.RememberAsync(result.Id, isMissing: false, cancellationToken);

        var record = new RecordBackupRequest
        {
            Id = result.Id,
            StartTime = Timestamp.FromDateTimeOffset(manifest.Time),
            UnsavedCount = manifest.Failed,
            WarnAfter = warnAfter,
            Partial = manifest.Partial,
        };
        try
        {
            await client.CallAsync<RecordBackupResponse>(record, cancellationToken);
        }
        catch (ClusterApiException error)
        {
            session.Note($"the backup is stored, but \"health\" will not show it, because the peer has not recorded it: {error.Message}");
        }

        if (manifest.Partial)
        {
            throw BackupSession.CreateIncompleteError(
                "the backup is partial: the peer cannot reach the others, so it may lack recent pins. Run the command again when they are "
                + "back. If they are gone for good, say so with \"peers drain NAME...\"");
        }

        if (manifest.Failed > 0)
        {
            throw BackupSession.CreateIncompleteError(
                $"{HumanReadable.Count(manifest.Failed, "pin")} could not be saved. See \"health copies\", and run the command again");
        }
    }

    /// <summary>Returns whether the location lacks the backup that the cluster expects there, as an unmounted disk does.</summary>
    private static async Task<bool> CheckLocationAsync(
        BackupSession session, ClusterHistory history, string ifMissing, CancellationToken cancellationToken)
    {
        var catalog = await Catalog.ReadAsync(session.Context.Store, cancellationToken);
        catalog.ThrowIfDamaged();
        if (ifMissing == "accept" || history.Location is not { } known
            || catalog.Continues(history.Cluster ?? StoredBackup.UnknownCluster, known.BackupId, known.Missing))
        {
            return false;
        }

        await history.RememberAsync(known.BackupId, isMissing: true, cancellationToken);
        var text = $"{catalog.Location} lacks the backup {known.BackupId}, which this cluster has stored there. "
            + "Check that the disk is mounted. If that backup is gone for good, run the command once with --if-missing accept";
        session.Note(ifMissing == "warn" ? text + "." : throw new BackupException(text));
        return true;
    }

    private static void NoteSecrets(BackupSession session, Manifest manifest)
    {
        var names = manifest.NamesSecret is null ? " If sites have IPNS names, keep a copy of the names_secret_file yourself." : "";
        if (session.Context.Store.IsEncrypted)
            session.Note($"a lost key is a lost backup. Keep a copy of {session.Invocation.Text("key-file")} in another place.{names}");
        else if (!session.Ctl.Json)
            session.Note($"the backup is not encrypted.{names}");
    }

    private static void Print(BackupSession session, CreateResult result)
    {
        var manifest = result.Manifest;
        var others = new[] { (manifest.Failed, "failed"), (manifest.Pending, "pending"), (manifest.Removed, "removed") }
            .Where(static part => part.Item1 > 0)
            .Select(static part => $", {part.Item1} {part.Item2}");
        session.Print(
            $"Created the {(manifest.Partial ? "partial " : "")}backup {result.Id}: "
            + $"{HumanReadable.Count(manifest.Saved, "pin")} saved{string.Concat(others)}. "
            + $"It needs {BackupSession.FormatBytes(manifest.Bytes)}; {BackupSession.FormatBytes(result.AddedBytes)} were new.",
            ("id", result.Id),
            ("pins", manifest.Pins),
            ("records", manifest.Records),
            ("failed", manifest.Failed),
            ("pending", manifest.Pending),
            ("removed", manifest.Removed),
            ("bytes", manifest.Bytes),
            ("added_blocks", result.AddedBlocks),
            ("added_bytes", result.AddedBytes),
            ("cluster", manifest.Cluster ?? StoredBackup.UnknownCluster),
            ("partial", manifest.Partial));
    }
}
