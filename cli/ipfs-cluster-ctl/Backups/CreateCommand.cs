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

        // This first call also shows that the peer responds and accepts the key, before the location is touched.
        var client = session.Ctl.Client;
        var webhooks = (await client.CallAsync<ListWebhooksResponse>(new ListWebhooksRequest(), cancellationToken)).Webhooks
            .Select(static webhook => new SavedWebhook(webhook.Name, webhook.Url, [.. webhook.Types_]));
        var result = await BackupCreator.RunAsync(session.Context, new ApiBackupSource(client), [.. webhooks], cancellationToken);
        var manifest = result.Manifest;
        Print(session, result);
        if (manifest.Number == 1 && !session.Ctl.Json)
            session.Note("the backup is not encrypted. If sites have IPNS names, keep a copy of the names_secret_file yourself.");

        var record = new RecordBackupRequest
        {
            Id = result.Id,
            StartTime = Timestamp.FromDateTimeOffset(manifest.Time),
            UnsavedCount = manifest.Failed,
            WarnAfter = warnAfter,
        };
        try
        {
            await client.CallAsync<RecordBackupResponse>(record, cancellationToken);
        }
        catch (ClusterApiException error)
        {
            session.Note($"the backup is stored, but \"health\" will not show it, because the peer has not recorded it: {error.Message}");
        }

        if (manifest.Failed > 0)
        {
            throw BackupSession.CreateIncompleteError(
                $"{HumanReadable.Count(manifest.Failed, "pin")} could not be saved. See \"health copies\", and run the command again");
        }
    }

    private static void Print(BackupSession session, CreateResult result)
    {
        var manifest = result.Manifest;
        var saved = manifest.Pins - manifest.Failed - manifest.Pending - manifest.Removed;
        var others = new[] { (manifest.Failed, "failed"), (manifest.Pending, "pending"), (manifest.Removed, "removed") }
            .Where(static part => part.Item1 > 0)
            .Select(static part => $", {part.Item1} {part.Item2}");
        session.Print(
            $"Created the backup {result.Id}: {HumanReadable.Count(saved, "pin")} saved{string.Concat(others)}. "
            + $"It needs {BackupSession.FormatBytes(manifest.Bytes)}; {BackupSession.FormatBytes(result.AddedBytes)} were new.",
            ("id", result.Id),
            ("pins", manifest.Pins),
            ("records", manifest.Records),
            ("failed", manifest.Failed),
            ("pending", manifest.Pending),
            ("removed", manifest.Removed),
            ("bytes", manifest.Bytes),
            ("added_blocks", result.AddedBlocks),
            ("added_bytes", result.AddedBytes));
    }
}
