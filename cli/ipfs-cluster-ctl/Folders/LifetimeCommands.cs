using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;
using Google.Protobuf.WellKnownTypes;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary><c>folder create</c> and <c>folder delete</c>.</summary>
internal static class LifetimeCommands
{
    public static Command Create { get; } = new("create", "Create an empty folder")
    {
        Description = """
            Pins an empty directory as the first version, and prints its CID. Each change
            inherits its copies, placement rule, metadata and expiry. A directory that is
            added with the name becomes a version too. The command fails if the name is in use.

            Example:
              ipfs-cluster-ctl folder create --rmin 2 --rmax 3 reports
            """,
        Arguments = "<FOLDER>",
        Options =
        [
            .. FolderOptions.Pin,
            Option.Integer("0 (Qm...) or 1 (baf...)", "cid-version"),
            FolderOptions.Owner,
        ],
        Action = FolderChange.Command(CreateAsync),
    };

    public static Command Delete { get; } = new("delete", "Unpin all versions of a folder, and remove its history")
    {
        Description = """
            Asks on a terminal. Content that another name or user needs stays pinned, and a
            note says so. "pin restore" can bring the versions back as single pins for as long
            as their grace lasts, but not the history. To remove files, use "folder rm".

            Example:
              ipfs-cluster-ctl folder delete reports
            """,
        Arguments = "<FOLDER>",
        Options = [Option.Boolean("Do not ask on a terminal", "force", "f"), FolderOptions.Owner],
        Action = FolderChange.Command(DeleteAsync),
    };

    private static async Task CreateAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var name = ApiCommand.GetArgument(invocation, "the name of the new folder");
        var copies = await PinOptionArguments.CompleteFactorsAsync(
            new(invocation.Integer("replication-min"), invocation.Integer("replication-max")), context, cancellationToken);
        var options = new PinOptions { MinCopies = copies.Minimum, MaxCopies = copies.Maximum };
        if (invocation.Text("expire-in").Length > 0)
            options.ExpireTime = PinOptionArguments.ParseExpiry(invocation, context).ToDateTimeOffset().ToTimestamp();
        foreach (var (key, value) in PinOptionArguments.ParseMetadata(invocation) ?? Model.Metadata.Empty)
            options.Metadata[key] = value;
        var request = new CreateFolderRequest
        {
            Folder = name,
            Owner = invocation.Text("owner"),
            Options = options,
            CidVersion = invocation.Integer("cid-version"),
        };
        await FolderChange.PrintAsync(invocation, await FolderChange.SendAsync(invocation, request, cancellationToken));
    }

    private static async Task DeleteAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new DeleteFolderRequest { Folder = FolderOptions.GetName(invocation), Owner = invocation.Text("owner") };
        if (invocation.Channels is { IsTerminal: true, IsInputTerminal: true } && !invocation.Boolean("force"))
        {
            var listing = new ListFolderVersionsRequest { Folder = request.Folder, Owner = request.Owner, PageSize = 1 };
            var folder = (await context.Client.CallAsync<ListFolderVersionsResponse>(listing, cancellationToken)).Folder;
            var versions = HumanReadable.Count(folder.VersionCount, "version");
            var question = $"Delete \"{TerminalText.Escape(folder.Name)}\" with its {versions}?";
            if (!await ApiCommand.AskAsync(invocation, question, cancellationToken))
                throw new CommandException(string.Empty, "nothing was deleted, because the question was not answered with y.");
            request.ExpectedHeads.Add(folder.Heads.Select(static head => head.Id));
        }

        var deleted = await context.Client.CallAsync<DeleteFolderResponse>(request, cancellationToken);
        var text = $"Deleted the folder with {HumanReadable.Count(deleted.VersionCount, "pinned version")}.\n";
        await ApiCommand.PrintAsync(invocation, context, deleted, text);
        await FolderChange.NoteAsync(invocation, deleted.Warnings);
    }
}
