using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary><c>folder purge</c>.</summary>
internal static class PurgeCommand
{
    public static Command Command { get; } = new("purge", "Remove files from a folder, and purge the old versions that have them")
    {
        Description = """
            Lists the versions that have one of the paths, and asks on a terminal. Then it
            removes the paths from the newest version, and unpins and purges the listed ones
            as "pin purge" does. That cannot be undone, and whatever only they had is lost
            too. The exit code is 1 if content may still be stored, and a note says why.

            Example:
              ipfs-cluster-ctl folder purge photos/2026/passport.jpg
            """,
        Arguments = "<FOLDER/PATH>...",
        Options =
        [
            Option.Boolean("Remove directories with all that is in them", "recursive", "r"),
            Option.Boolean("Only list the versions", "dry-run"),
            Option.Boolean("Do not ask on a terminal", "force", "f"),
            FolderOptions.Owner,
            ProfileOption.Option,
        ],
        Action = FolderChange.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var format = FolderOptions.ReadProfile(invocation);
        var paths = await FolderCommands.ResolveEntriesAsync(invocation, cancellationToken);
        var request = new PurgeFolderPathsRequest
        {
            Folder = paths[0].Folder,
            Owner = invocation.Text("owner"),
            Paths = { paths.Select(static path => path.Path) },
            Recursive = invocation.Boolean("recursive"),
            ExpectedVersion = paths[0].Version,
            DryRun = true,
            Format = format,
        };
        var planned = await context.Client.CallAsync<PurgeFolderPathsResponse>(request, cancellationToken);
        if (!context.Json || invocation.Boolean("dry-run"))
            await ApiCommand.PrintAsync(invocation, context, planned, FolderOutput.Format(planned));
        await invocation.Output.FlushAsync(cancellationToken);
        if (invocation.Boolean("dry-run"))
        {
            await FolderChange.NoteAsync(invocation, planned.Warnings);
            return;
        }

        if (invocation.Channels is { IsTerminal: true, IsInputTerminal: true } && !invocation.Boolean("force")
            && !await ApiCommand.AskAsync(invocation, "Purge them for good?", cancellationToken))
        {
            throw new CommandException(string.Empty, "nothing was removed, because the question was not answered with y.");
        }

        // A version that has appeared since was not in the list, so it must not be purged.
        request.DryRun = false;
        request.ExpectedVersion = planned.Version?.Id ?? string.Empty;
        var done = await context.Client.CallAsync<PurgeFolderPathsResponse>(request, cancellationToken);
        var isKept = done.Purged.Select(static version => version.Cid).Concat(done.OtherPins)
            .ToLookup(done.StillPinned.ToHashSet().Contains);
        var kept = isKept[true].Any() ? $" Still pinned for another name or user: {isKept[true].Count()}." : "";
        var text = $"Versions removed: {isKept[false].Count()}.{kept} The folder is now {done.Version?.Cid}.\n";
        await ApiCommand.PrintAsync(invocation, context, done, text);
        await FolderChange.NoteAsync(invocation, done.Warnings);
        if (done.Warnings.Count > 0)
            throw new CommandException("purging", "the files are no longer in the folder, but their content may still be stored.");
    }
}
