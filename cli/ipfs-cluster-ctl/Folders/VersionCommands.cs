using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;
using Cluster.Ctl.Pulling;
using Cluster.RestClient;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary>The <c>folder</c> commands that show and manage versions.</summary>
internal static class VersionCommands
{
    private const int PageSize = 1000;

    public static Command List { get; } = new("ls", "List the folders, or the entries of one")
    {
        Description = """
            Without an argument, lists the folders that have a history, with their newest
            versions. Any other pinned directory with a name joins them at its first change.
            With an argument, it does what "ls" does.

            Example:
              ipfs-cluster-ctl folder ls
            """,
        Arguments = "[FOLDER[/PATH]]",
        MaxArguments = 1,
        Options = ListCommand.Command.Options,
        Action = static (invocation, cancellationToken) =>
            (invocation.Arguments.Count > 0 ? ListCommand.Command.Action! : CtlContext.Command(ListAsync))(invocation, cancellationToken),
    };

    public static Command Versions { get; } = new("versions", "List the versions of a folder")
    {
        Description = """
            The newest comes first. Wherever content is read, NAME@VERSION means one of them,
            by its number, its ID or its CID. ADDED is the space that a version has taken
            beyond the one before it. With a path, lists only the versions that have changed
            that path, each compared with the nearest pinned one before it.

            Examples:
              ipfs-cluster-ctl folder versions photos
              ipfs-cluster-ctl folder versions photos/2026/beach.jpg
            """,
        Arguments = "<FOLDER[/PATH]>",
        Options = [Option.Integer("Show only this many", "limit"), FolderOptions.Owner],
        Action = CtlContext.Command(ListVersionsAsync),
    };

    public static Command Diff { get; } = new("diff", "List the paths in which two versions, or a version and a directory, differ")
    {
        Description = """
            Prints "added", "removed" or "changed" and the path, or "touched" if only its
            mode or date differs. With one argument, compares that version with the one before
            it. Both versions must be pinned.

            An argument that begins with ./, ../ or / is a local directory. The exit code is
            then 1 if they differ, 2 after an error, and 3 if a path could not be compared.

            Examples:
              ipfs-cluster-ctl folder diff photos
              ipfs-cluster-ctl folder diff photos@3 photos
              ipfs-cluster-ctl folder diff photos ./photos
            """,
        Arguments = "[OLD] <NEW>",
        MaxArguments = 2,
        Options = [.. PullCommand.LocalOptions, FolderOptions.Owner],
        Action = static (invocation, cancellationToken) =>
            invocation.Arguments.Any(PullCommand.IsLocal)
                ? PullCommand.Diff(invocation, cancellationToken)
                : CtlContext.Command(DiffAsync)(invocation, cancellationToken),
    };

    public static Command Rollback { get; } = new("rollback", "Return a folder to an earlier version")
    {
        Description = """
            Adds a version with the content of the earlier one, and prints its CID. The former
            head is marked as kept, so you can undo it in the same way. If the folder has
            several heads, --to chooses one of them.

            Example:
              ipfs-cluster-ctl folder rollback --to 3 photos
            """,
        Arguments = "<FOLDER>",
        Options =
        [
            Option.Text("The `VERSION` to return to; by default the newest pinned one with other content", "to"),
            Option.Texts("Fail if the folder has another head than this `VERSION`; repeat it for several heads", "expect"),
            FolderOptions.Message,
            FolderOptions.Owner,
        ],
        Action = FolderChange.Command(RollBackAsync),
    };

    public static Command Merge { get; } = new("merge", "Join the heads that a folder has after a network partition")
    {
        Description = """
            Adds a version that has the changes of all heads, and prints its CID. Notes list
            the paths that several heads have changed. These get the entry of the preferred
            head, and the other entries stay in the former heads, which are marked as kept.

            Example:
              ipfs-cluster-ctl folder merge photos
            """,
        Arguments = "<FOLDER>",
        Options =
        [
            Option.Text("The `VERSION` that wins a conflict; by default the one that the name selects", "prefer"),
            Option.Boolean("Only list the conflicts", "dry-run"),
            FolderOptions.Message,
            FolderOptions.Owner,
            ProfileOption.Option,
        ],
        Action = FolderChange.Command(MergeAsync),
    };

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (Array.Find(["unsorted", "recursive", "long", "search", "limit", "page-token"], invocation.IsGiven) is { } option)
            throw new CommandException("parsing arguments", $"--{option} applies to the entries of a folder, so name one");
        var request = new ListFoldersRequest { PageSize = PageSize, Owner = invocation.Text("owner") };
        var all = new ListFoldersResponse();
        do
        {
            var page = await context.Client.CallAsync<ListFoldersResponse>(request, cancellationToken);
            all.WithLag(page.MayLag).Folders.Add(page.Folders);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);
        await ApiCommand.PrintAsync(invocation, context, all, FolderOutput.Format(all.Folders));
    }

    private static async Task ListVersionsAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var limit = !invocation.IsGiven("limit") ? int.MaxValue
            : invocation.Integer("limit") is > 0 and var given ? given : throw new CommandException("parsing --limit", "give 1 or more");
        var request = new ListFolderVersionsRequest { Folder = FolderOptions.GetName(invocation), Owner = invocation.Text("owner") };
        try
        {
            await ListAllVersionsAsync(invocation, request, limit, cancellationToken);
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned && request.Folder.AsSpan().Contains('/'))
        {
            // A name may contain slashes, and the whole text wins.
            var target = await FolderPath.ResolveAsync(invocation, request.Folder, cancellationToken);
            request.Folder = target.Folder;
            await (target.Path.Length == 0
                ? ListAllVersionsAsync(invocation, request, limit, cancellationToken)
                : ListPathVersionsAsync(invocation, target, limit, cancellationToken));
        }
    }

    private static async Task ListPathVersionsAsync(
        Invocation invocation, FolderPath target, int limit, CancellationToken cancellationToken)
    {
        var context = CtlContext.Get(invocation);
        var request = new ListPathVersionsRequest { Folder = target.Folder, Path = target.Path, Owner = invocation.Text("owner") };
        var versions = await context.Client.CallStreamAsync<PathVersion>(request, cancellationToken).Take(limit)
            .ToListAsync(cancellationToken);
        if (!context.Json)
            await invocation.Output.WriteAsync(FolderOutput.Format(versions), cancellationToken);
        foreach (var version in context.Json ? versions : [])
            await JsonOutput.WriteAsync(invocation.Output, version);
    }

    private static async Task ListAllVersionsAsync(
        Invocation invocation, ListFolderVersionsRequest request, int limit, CancellationToken cancellationToken)
    {
        var context = CtlContext.Get(invocation);
        var all = new ListFolderVersionsResponse();
        do
        {
            request.PageSize = Math.Min(PageSize, limit - all.Versions.Count);
            var page = await context.Client.CallAsync<ListFolderVersionsResponse>(request, cancellationToken);
            all.Folder ??= page.Folder;
            all.WithLag(page.MayLag).Versions.Add(page.Versions);
            all.OtherPins.Add(page.OtherPins);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0 && all.Versions.Count < limit);
        await ApiCommand.PrintAsync(invocation, context, all, FolderOutput.Format(all));
        if (all.Folder is { Heads.Count: > 1 })
            await FolderChange.NoteAsync(invocation, "the folder has several heads. Join them with \"folder merge\" before you change it.");
    }

    private static async Task DiffAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (Array.Find(["checksum", "ignore", "ignore-rules-path"], invocation.IsGiven) is { } option)
            throw new CommandException("parsing arguments", $"--{option} applies to a local directory, so name one, such as ./photos");
        var request = invocation.Arguments switch
        {
            [var from, var to] => new DiffFolderRequest { From = from, To = to },
            [var to] => new DiffFolderRequest { To = to },
            _ => throw new CommandException("parsing arguments", "give one or two versions, such as photos@3 photos"),
        };
        request.Owner = invocation.Text("owner");
        await foreach (var difference in context.Client.CallStreamAsync<FolderDifference>(request, cancellationToken))
            await ApiCommand.PrintAsync(invocation, context, difference, FolderOutput.Format(difference));
    }

    private static async Task RollBackAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new RollBackFolderRequest
        {
            Folder = FolderOptions.GetName(invocation),
            Owner = invocation.Text("owner"),
            Version = invocation.Text("to"),
            ExpectedHeads = { invocation.GetStrings("expect") },
            Message = invocation.Text("message"),
        };
        await FolderChange.PrintAsync(invocation, await FolderChange.SendAsync(invocation, request, cancellationToken));
    }

    private static async Task MergeAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new MergeFolderRequest
        {
            Folder = FolderOptions.GetName(invocation),
            Owner = invocation.Text("owner"),
            Prefer = invocation.Text("prefer"),
            DryRun = invocation.Boolean("dry-run"),
            Message = invocation.Text("message"),
            Format = FolderOptions.ReadProfile(invocation),
        };
        var answer = context.Client.CallAsync<MergeFolderResponse>(request, cancellationToken);
        var merged = await SlowAnswer.WaitAsync(invocation, answer, "the peers to merge the heads");
        var text = request.DryRun ? $"Heads: {merged.HeadCount}. Conflicts: {merged.ConflictCount}.\n" : $"{merged.Version.Cid}\n";
        await ApiCommand.PrintAsync(invocation, context, merged, text);
        await FolderChange.NoteAsync(invocation, merged.Conflicts.Select(static path => $"several heads have changed \"{path}\"."));
        if (merged.ConflictCount > merged.Conflicts.Count)
            await FolderChange.NoteAsync(invocation, $"there are {merged.ConflictCount - merged.Conflicts.Count} more conflicts.");
        if (merged.HeadCount == 1)
            await FolderChange.NoteAsync(invocation, "the folder has one head, so there is nothing to merge.");
    }
}
