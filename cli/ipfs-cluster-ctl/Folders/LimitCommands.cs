using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;
using Cluster.RestClient;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary>The <c>folder</c> commands that decide which versions stay.</summary>
internal static class LimitCommands
{
    private static readonly string[] LimitNames = ["keep", "keep-age", "keep-daily", "keep-weekly", "keep-monthly"];

    public static Command Set { get; } = new("set", "Limit the versions that a folder keeps")
    {
        Description = """
            A version beyond --keep or --keep-age is unpinned, now and after later changes,
            unless a rule for days, weeks or months keeps it. With such rules alone, only
            what they keep stays. No limit unpins the newest version, the newest one that
            has its copies, or one that is marked as kept. Limits that you do not give stay
            as they are. On a terminal, the command asks before it unpins anything.

            Examples:
              ipfs-cluster-ctl folder set --keep 20 --keep-age 30d photos
              ipfs-cluster-ctl folder set --keep-daily 14 --keep-monthly 12 --dry-run data
            """,
        Arguments = "<FOLDER>",
        Options =
        [
            Option.Integer("Keep this many versions; 0: no limit", "keep", "keep-last"),
            Option.Duration("Keep a version for this time after another has followed it, such as 7d; 0: no limit", "keep-age"),
            Option.Integer("Keep the newest version of this many days, in UTC; 0: no such rule", "keep-daily"),
            Option.Integer("Keep the newest version of this many weeks; 0: no such rule", "keep-weekly"),
            Option.Integer("Keep the newest version of this many months; 0: no such rule", "keep-monthly"),
            Option.Boolean("Only list the versions that would be unpinned", "dry-run"),
            Option.Boolean("Do not ask on a terminal", "force", "f"),
            FolderOptions.Owner,
        ],
        Action = FolderChange.Command(SetAsync),
    };

    public static Command Keep { get; } = new("keep", "Mark a version as kept, so that no limit unpins it")
    {
        Description = """
            Without @VERSION, it marks the newest version. The mark does not stop an expiry,
            "folder forget", "folder purge" or "pin rm".

            Examples:
              ipfs-cluster-ctl folder keep photos@3
              ipfs-cluster-ctl folder keep --clear photos@3
            """,
        Arguments = "<FOLDER[@VERSION]>",
        Options = [Option.Boolean("Clear the mark, so that the limits apply to the version", "clear"), FolderOptions.Owner],
        Action = FolderChange.Command(KeepAsync),
    };

    public static Command Forget { get; } = new("forget", "Unpin one version of a folder")
    {
        Description = """
            The version ends even if it is marked as kept. Its CID stays pinned if another
            version, name or user has it, and a note says so. "pin restore" undoes the unpin.

            Example:
              ipfs-cluster-ctl folder forget photos@3
            """,
        Arguments = "<FOLDER@VERSION>",
        Options = [FolderOptions.Owner],
        Action = FolderChange.Command(ForgetAsync),
    };

    private static UpdateFolderRequest ReadLimits(Invocation invocation)
    {
        if (!LimitNames.Any(invocation.IsGiven))
            throw new CommandException("parsing arguments", "give --keep, --keep-age, --keep-daily, --keep-weekly or --keep-monthly");
        var request = new UpdateFolderRequest
        {
            Folder = FolderOptions.GetName(invocation),
            Owner = invocation.Text("owner"),
            KeepAge = ApiCommand.GetDuration(invocation, "keep-age"),
        };
        if (invocation.IsGiven("keep"))
            request.KeepVersions = invocation.Integer("keep");
        if (invocation.IsGiven("keep-daily"))
            request.KeepDaily = invocation.Integer("keep-daily");
        if (invocation.IsGiven("keep-weekly"))
            request.KeepWeekly = invocation.Integer("keep-weekly");
        if (invocation.IsGiven("keep-monthly"))
            request.KeepMonthly = invocation.Integer("keep-monthly");
        return request;
    }

    private static async Task SetAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = ReadLimits(invocation);
        var isDryRun = invocation.Boolean("dry-run");
        var asks = invocation.Channels is { IsTerminal: true, IsInputTerminal: true } && !invocation.Boolean("force");
        if (isDryRun || asks)
        {
            var planned = await context.Client.CallAsync<UpdateFolderResponse>(
                new UpdateFolderRequest(request) { DryRun = true }, cancellationToken);
            if (isDryRun)
            {
                await PrintAsync(invocation, context, planned, "Would unpin");
                return;
            }

            await ConfirmAsync(invocation, planned, cancellationToken);
        }

        await PrintAsync(invocation, context, await context.Client.CallAsync<UpdateFolderResponse>(request, cancellationToken), "Unpinned");
    }

    private static async Task ConfirmAsync(Invocation invocation, UpdateFolderResponse planned, CancellationToken cancellationToken)
    {
        if (planned.DroppedCount == 0)
            return;
        await invocation.Error.PrintAsync(FolderOutput.Format(planned));
        var question = $"Unpin {HumanReadable.Count(planned.DroppedCount, "version")}?";
        if (!await ApiCommand.AskAsync(invocation, question, cancellationToken))
            throw new CommandException(string.Empty, "nothing was changed, because the question was not answered with y.");
    }

    private static async Task PrintAsync(Invocation invocation, CtlContext context, UpdateFolderResponse result, string verb)
    {
        var text = $"{FolderOutput.Format(result)}{verb} {HumanReadable.Count(result.DroppedCount, "version")}.\n";
        await ApiCommand.PrintAsync(invocation, context, result, text);
        if (result.SparedCount > 0)
        {
            await FolderChange.NoteAsync(invocation, $"the limits spare {HumanReadable.Count(result.SparedCount, "version")} beyond them, "
                + "which are marked as kept, outlast the newest one or wait for its copies. See \"folder versions\" and \"folder keep\".");
        }

        if (result.Folder.Heads.Count > 1)
            await FolderChange.NoteAsync(invocation, "the folder has several heads, so the limits apply only after \"folder merge\".");
    }

    private static async Task KeepAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (folder, version) = await FindVersionAsync(invocation, context, cancellationToken);
        var request = new KeepFolderVersionRequest
        {
            Folder = folder,
            Owner = invocation.Text("owner"),
            Version = version,
            Clear = invocation.Boolean("clear"),
        };
        var marked = await context.Client.CallAsync<FolderVersion>(request, cancellationToken);
        var text = $"Version {marked.Number} is {(marked.Kept ? "" : "not ")}marked as kept.\n";
        await ApiCommand.PrintAsync(invocation, context, marked, text);
    }

    private static async Task ForgetAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (folder, version) = await FindVersionAsync(invocation, context, cancellationToken);
        var request = new ForgetFolderVersionRequest { Folder = folder, Owner = invocation.Text("owner"), Version = version };
        var ended = await context.Client.CallAsync<ForgetFolderVersionResponse>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, ended, $"Version {ended.Version.Number} has ended.\n");
        await FolderChange.NoteAsync(invocation, ended.Warnings);
    }

    /// <summary>Splits <c>NAME@VERSION</c>. An exact name wins over that, and means its newest version, which need not be pinned.</summary>
    private static async Task<(string Folder, string Version)> FindVersionAsync(
        Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var text = ApiCommand.GetArgument(invocation, "one version, such as photos@3; see \"folder versions\"");
        var at = text.LastIndexOf('@');
        try
        {
            var request = new ListFolderVersionsRequest { Folder = text, Owner = invocation.Text("owner"), PageSize = 1 };
            return (text, (await context.Client.CallAsync<ListFolderVersionsResponse>(request, cancellationToken)).Folder.Heads[0].Id);
        }
        catch (ClusterApiException error) when (at > 0 && error.GetCause() == ErrorCause.NotPinned)
        {
            return (text[..at], text[(at + 1)..]);
        }
    }
}
