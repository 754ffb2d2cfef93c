using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary><c>folder</c>, and those of its commands that only rearrange what is stored.</summary>
internal static class FolderCommands
{
    public const string SharedHelp = """
        FOLDER is the name or the CID of a pin. The command pins a new version with the
        name, copies, placement rule, metadata and expiry of the old one, and prints its
        CID. The old version stays pinned unless you give --unpin. With NAME@VERSION, the
        command fails if there is a newer version.
        """;

    public static Command Group { get; } = new("folder", "Change a stored folder without having its files, and manage its versions")
    {
        Subcommands =
        [
            VersionCommands.List,
            LifetimeCommands.Create,
            PutCommand.Command,
            Pulling.PullCommand.Command,
            Pushing.PushCommand.Command,
            new("rm", "Remove files from a stored folder")
            {
                Description = $"""
                    {SharedHelp}

                    To remove a file from the old versions too, use "folder purge".

                    Example:
                      ipfs-cluster-ctl folder rm photos/2026/old.jpg
                    """,
                Arguments = "<FOLDER/PATH>...",
                Options = [Option.Boolean("Remove directories with all that is in them", "recursive", "r"), .. FolderOptions.Change],
                Action = FolderChange.Command(RemoveAsync),
            },
            TransferCommands.Move,
            TransferCommands.Copy,
            new("mkdir", "Create directories in a stored folder")
            {
                Description = $"""
                    Missing directories above PATH are created too, and one that exists is no error.

                    {SharedHelp}

                    Example:
                      ipfs-cluster-ctl folder mkdir photos/2028/january
                    """,
                Arguments = "<FOLDER/PATH>...",
                Options = [Option.Boolean("Has no effect, because parents are always created", "parents", "p"), .. FolderOptions.Change],
                Action = FolderChange.Command(MakeDirectoriesAsync),
            },
            VersionCommands.Versions,
            VersionCommands.Diff,
            VersionCommands.Rollback,
            VersionCommands.Merge,
            LimitCommands.Set,
            LimitCommands.Keep,
            LimitCommands.Forget,
            PurgeCommand.Command,
            LifetimeCommands.Delete,
        ],
    };

    /// <summary>Resolves the arguments of a command that must not be applied to the root.</summary>
    public static async Task<List<FolderPath>> ResolveEntriesAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var paths = await FolderPath.ResolveAllAsync(invocation, cancellationToken);
        return paths.TrueForAll(static path => path.Path.Length > 0) ? paths : throw new CommandException(
            "parsing arguments",
            "give paths within one folder, such as photos/2026. For a whole folder, use \"folder create\" or \"folder delete\".");
    }

    private static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var format = FolderOptions.ReadProfile(invocation);
        var recursive = invocation.Boolean("recursive");
        var paths = await ResolveEntriesAsync(invocation, cancellationToken);
        await new FolderChange(invocation, paths[0], format).RunAsync(
            paths.Select(path => new FolderStep { Remove = new() { Path = path.Path, Recursive = recursive } }), cancellationToken);
    }

    private static async Task MakeDirectoriesAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var format = FolderOptions.ReadProfile(invocation);
        var paths = await ResolveEntriesAsync(invocation, cancellationToken);
        await new FolderChange(invocation, paths[0], format).RunAsync(
            paths.Select(static path => new FolderStep { MakeDirectory = new() { Path = path.Path } }), cancellationToken);
    }
}
