using Cluster.Backup;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;
using Cluster.RestClient;

namespace Cluster.Ctl.Backups;

/// <summary><c>backup restore</c>.</summary>
internal static class RestoreCommand
{
    public static async Task RunAsync(BackupSession session, CancellationToken cancellationToken)
    {
        SecretFiles.CheckPath("--names-secret", session.Invocation.Text("names-secret"));
        var invocation = session.Invocation;
        var named = invocation.Arguments.Skip(1).Select(CidArgument.Parse).ToArray();
        var options = ReadOptions(session, isNamed: named.Length > 0);
        var isFull = !options.Named && options.User.Length == 0;
        var isDryRun = invocation.Boolean("dry-run");
        var catalog = await Catalog.ReadAsync(session.Context.Store, cancellationToken);
        var backup = catalog.Find(session.Id);
        var isEmpty = isFull && await CheckEmptinessAsync(session.Ctl.Client, invocation.Boolean("merge"), cancellationToken);
        var history = await ClusterHistory.ReadAsync(session, cancellationToken);
        if (session.Id is null)
            backup = BackupChoice.Choose(catalog, history.Cluster, isFull, session.Note);
        RestoreNamesSecret(session, backup, isFull, isDryRun);
        if (!options.AdoptPins)
            options.Namesakes.Add(await FindNamesakesAsync(session, backup, cancellationToken));

        var records = new RecordReport(session, options.Keys);
        var target = new ApiRestoreTarget(session.Ctl.Client, options, new CopyChecker(session));
        var request = new RestoreRequest { Named = named, IsDryRun = isDryRun, ReportRecord = records.Add, BeginAsync = BeginAsync };
        var summary = await BackupRestorer.RunAsync(session.Context, backup, target, request, cancellationToken);
        var pins = summary.Restored + summary.Present + summary.Skipped + summary.Pending + summary.Failed;
        if (options.User.Length > 0 && pins == 0 && (options.Named || records.Selected == 0))
            throw new CommandException(string.Empty, $"the backup {backup.Id} has nothing of the user \"{options.User}\". Check the name");

        var failed = summary.FailedRecords;
        if (invocation.Boolean("webhooks"))
            failed += await CreateWebhooksAsync(session, backup.Manifest.Webhooks, cancellationToken);
        Print(session, backup.Id, summary, records.Restored);
        if (target.HasSingleCopy)
            session.Note("some pins have only one copy, because no second peer could take one. See \"health copies --list\".");
        if (records.SkippedKeys > 0)
            session.Note($"the backup has {HumanReadable.Count(records.SkippedKeys, "key")}, which only --keys restores.");
        if (summary.Failed + failed > 0)
        {
            throw BackupSession.CreateIncompleteError(
                $"{HumanReadable.Count(summary.Failed, "pin")} and {HumanReadable.Count(failed, "record")} could not be restored. "
                + $"Run the command again{(options.Named ? "" : " with --merge")}, or with the --id of another backup");
        }

        async Task BeginAsync()
        {
            // The saved cluster itself has its current denials, and those that it has lifted must not return.
            if (backup.Cluster == history.Cluster)
                return;
            if (!isFull)
                await RestoreDenialsAsync(session, backup, isDryRun, cancellationToken);
            else if (!isEmpty && history.Cluster is not null)
                session.Note($"this cluster has pins and backups of its own, so it does not continue those of {backup.Cluster}.");
            else if (!isDryRun)
                await history.ContinueAsync(backup, cancellationToken);
        }
    }

    /// <summary>Returns the users of the cluster that the backup lacks. It may have pins of other persons under their names.</summary>
    private static async Task<IEnumerable<string>> FindNamesakesAsync(
        BackupSession session, StoredBackup backup, CancellationToken cancellationToken)
    {
        var users = (await session.Ctl.Client.CallAsync<ListUsersResponse>(new ListUsersRequest(), cancellationToken)).Users;
        if (users.Count == 0)
            return [];
        var target = new ApiRestoreTarget(session.Ctl.Client, new(), new CopyChecker(session));
        var saved = await BackupRestorer.FindPresentUsersAsync(session.Context, backup, target, cancellationToken);
        return users.Select(static user => user.Name).Except(saved);
    }

    private static async Task RestoreDenialsAsync(
        BackupSession session, StoredBackup backup, bool isDryRun, CancellationToken cancellationToken)
    {
        var target = new ApiRestoreTarget(session.Ctl.Client, new(), new CopyChecker(session));
        var results = await BackupRestorer.RestoreDenialsAsync(session.Context, backup, target, isDryRun, cancellationToken);
        if (results.Count(static result => result.Outcome == ItemOutcome.Restored) is > 0 and var count)
            session.Note($"the restore includes {HumanReadable.Count(count, "denial")} of the saved cluster. \"deny ls\" lists them.");
    }

    private static void RestoreNamesSecret(BackupSession session, StoredBackup backup, bool isFull, bool isDryRun)
    {
        var path = session.Invocation.Text("names-secret");
        var secret = backup.Manifest.NamesSecret;
        if (path.Length == 0)
        {
            if (secret is not null && isFull)
                session.Note("the backup has the secret of the IPNS names, which --names-secret FILE writes for names_secret_file.");
            return;
        }

        if (secret is null)
            throw new BackupException($"the backup {backup.Id} has no secret of the names. Leave out --names-secret, or give another --id");
        if (File.Exists(path) && SecretFiles.ReadNamesSecret(path) != secret)
            throw new BackupException($"{path} holds another secret, which would be lost. Give --names-secret a new file");
        if (!File.Exists(path) && !isDryRun)
            SecretFiles.Create(path, secret + "\n");
    }

    private static RestoreOptions ReadOptions(BackupSession session, bool isNamed)
    {
        var invocation = session.Invocation;
        var options = new RestoreOptions
        {
            User = invocation.Text("user"),
            Named = isNamed,
            MinCopies = invocation.Integer("replication-min"),
            MaxCopies = invocation.Integer("replication-max"),
            Keys = invocation.Boolean("keys"),
            AdoptPins = invocation.Boolean("adopt-pins"),
        };
        var mistake = options switch
        {
            { User: "" } when invocation.IsGiven("user") => "--user needs the name of a user",
            { MinCopies: < -1 } or { MaxCopies: < -1 } => "--rmin and --rmax take a number of copies, or -1 for all peers",
            { MinCopies: > 0, MaxCopies: > 0 } when options.MinCopies > options.MaxCopies => "--rmin must not be above --rmax",
            { MinCopies: -1, MaxCopies: > 0 } or { MinCopies: > 0, MaxCopies: -1 } => "give -1 for both --rmin and --rmax, or for neither",
            { Named: true, Keys: true } => "a restore of CIDs restores no keys. Leave out --keys, or the CIDs",
            _ => null,
        };
        return mistake is null ? options : throw new CommandException("parsing arguments", mistake);
    }

    /// <summary>Returns whether the cluster has no pins. It may have some only for a merge.</summary>
    private static async Task<bool> CheckEmptinessAsync(ClusterClient client, bool merges, CancellationToken cancellationToken)
    {
        var pins = (await client.CallAsync<Overview>(new GetOverviewRequest(), cancellationToken)).PinCount;
        if (pins > 0 && !merges)
        {
            throw new CommandException(
                string.Empty,
                $"the cluster has {HumanReadable.Count(pins, "pin")} already, and a restore would bring back all that were removed "
                + "since the backup. Add --merge to do that or to continue a restore, or name CIDs or a --user");
        }

        return pins == 0;
    }

    /// <summary>Creates the webhooks that the peer lacks, and returns how many it has refused.</summary>
    private static async Task<int> CreateWebhooksAsync(
        BackupSession session, IReadOnlyList<SavedWebhook> webhooks, CancellationToken cancellationToken)
    {
        var client = session.Ctl.Client;
        var existing = (await client.CallAsync<ListWebhooksResponse>(new ListWebhooksRequest(), cancellationToken)).Webhooks;
        var failed = 0;
        foreach (var (name, url, types) in webhooks.ExceptBy(existing.Select(static webhook => webhook.Name), static saved => saved.Name))
        {
            if (session.Invocation.Boolean("dry-run"))
            {
                PrintRecord(session, "webhook", name, "restored", string.Empty);
                continue;
            }

            try
            {
                var request = new CreateWebhookRequest { Name = name, Url = url, Types_ = { types } };
                var secret = (await client.CallAsync<CreateWebhookResponse>(request, cancellationToken)).Secret;
                session.Print(
                    $"webhook {name} restored, with the new secret {secret}",
                    ("kind", "webhook"),
                    ("name", name),
                    ("status", "restored"),
                    ("secret", secret));
            }
            catch (ClusterApiException error) when (error.Error.Code != 0)
            {
                failed++;
                PrintRecord(session, "webhook", name, "failed", error.Message);
            }
        }

        return failed;
    }

    private static void PrintRecord(BackupSession session, string kind, string name, string status, string reason) => session.Print(
        $"{kind} {name} {status}{(session.Invocation.Boolean("dry-run") ? " (dry run)" : "")}{(reason.Length > 0 ? ": " + reason : "")}",
        ("kind", kind),
        ("name", name),
        ("status", status),
        ("reason", reason));

    private static void Print(BackupSession session, string id, RestoreSummary summary, long records)
    {
        (long Count, string Words)[] others =
            [(summary.Present, "already there"), (summary.Pending, "pending"), (summary.Skipped, "skipped"), (summary.Failed, "failed")];
        var rest = string.Join(", ", others.Where(static part => part.Count > 0).Select(static part => $"{part.Count} {part.Words}"));
        var isDryRun = session.Invocation.Boolean("dry-run");
        session.Print(
            $"{(isDryRun ? "Would restore" : "Restored")} {HumanReadable.Count(summary.Restored, "pin")} "
            + $"with {BackupSession.FormatBytes(summary.Bytes)} from the backup {id}."
            + (rest.Length > 0 ? $" Other pins: {rest}." : string.Empty),
            ("id", id),
            ("restored", summary.Restored),
            ("present", summary.Present),
            ("pending", summary.Pending),
            ("skipped", summary.Skipped),
            ("failed", summary.Failed),
            ("records", records),
            ("bytes", summary.Bytes),
            ("dry_run", isDryRun));
    }

    /// <summary>Counts the records that belong to no pin, and prints those that the administrator has to know of.</summary>
    private sealed class RecordReport(BackupSession session, bool restoresKeys)
    {
        private const string Key = "key";

        public long Selected { get; private set; }

        public long Restored { get; private set; }

        public long SkippedKeys { get; private set; }

        public void Add(ItemResult result)
        {
            Selected += result.Outcome == ItemOutcome.NotSelected ? 0 : 1;
            Restored += result.Outcome == ItemOutcome.Restored ? 1 : 0;
            switch (result.Outcome)
            {
                case ItemOutcome.Skipped when result.Kind == Key && !restoresKeys:
                    SkippedKeys++;
                    break;
                case ItemOutcome.Skipped:
                    PrintRecord(session, result.Kind, result.Name, "skipped", result.Reason);
                    break;
                case ItemOutcome.Restored when result.Kind == Key:
                    PrintRecord(session, result.Kind, result.Name, "restored", result.Reason);
                    break;
                case ItemOutcome.Failed or ItemOutcome.TooFewPeers:
                    PrintRecord(session, result.Kind, result.Name, "failed", result.Reason);
                    break;
            }
        }
    }
}
