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
            PutCommand.Command,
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
            CreateTransfer("mv", "Move or rename files within a stored folder", static step => new() { Move = step }),
            CreateTransfer(
                "cp",
                "Copy files within a stored folder, which takes no space",
                static step => new() { Copy = step },
                Option.Boolean("Has no effect, because directories are always copied", "recursive", "r")),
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
            VersionCommands.Set,
            PurgeCommand.Command,
        ],
    };

    /// <summary>Resolves the arguments of a command that must not be applied to the root.</summary>
    public static async Task<List<FolderPath>> ResolveEntriesAsync(Invocation invocation, string owner, CancellationToken cancellationToken)
    {
        var paths = await FolderPath.ResolveAllAsync(invocation, owner, cancellationToken);
        return paths.TrueForAll(static path => path.Path.Length > 0) ? paths : throw new CommandException(
            "parsing arguments",
            "give paths within one folder, such as photos/2026. For a whole folder, use \"add -r --name\" or \"pin rm\".");
    }

    private static Command CreateTransfer(
        string name, string summary, Func<TransferStep, FolderStep> createStep, params Option[] options) => new(name, summary)
        {
            Description = $"""
                A single source gets the last PATH as its name, unless that is a directory or ends
                in /. A file replaces a file, and missing directories are created.

                {SharedHelp}

                Example:
                  ipfs-cluster-ctl folder {name} photos/new.jpg photos/2027/
                """,
            Arguments = "<FOLDER/PATH>... <FOLDER/PATH>",
            Options = [.. options, .. FolderOptions.Change],
            Action = FolderChange.Command((invocation, _, cancellationToken) => TransferAsync(invocation, createStep, cancellationToken)),
        };

    private static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (format, recursive) = (FolderOptions.ReadProfile(invocation), invocation.Boolean("recursive"));
        var paths = await ResolveEntriesAsync(invocation, "", cancellationToken);
        await new FolderChange(invocation, paths[0], format).RunAsync(
            paths.Select(path => new FolderStep { Remove = new() { Path = path.Path, Recursive = recursive } }), cancellationToken);
    }

    private static async Task MakeDirectoriesAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (format, paths) = (FolderOptions.ReadProfile(invocation), await ResolveEntriesAsync(invocation, "", cancellationToken));
        await new FolderChange(invocation, paths[0], format).RunAsync(
            paths.Select(static path => new FolderStep { MakeDirectory = new() { Path = path.Path } }), cancellationToken);
    }

    private static async Task TransferAsync(
        Invocation invocation, Func<TransferStep, FolderStep> createStep, CancellationToken cancellationToken)
    {
        var (format, paths) = (FolderOptions.ReadProfile(invocation), await FolderPath.ResolveAllAsync(invocation, "", cancellationToken));
        var (sources, target) = (paths[..^1].ConvertAll(static path => path.Path), paths[^1]);
        if (sources.Count == 0 || sources.Contains(string.Empty))
            throw new CommandException("parsing arguments", "give the entries and then their new place, such as photos/a.jpg photos/2027/");
        PutCommand.RequireDistinct(sources.Select(GetName));
        var change = new FolderChange(invocation, target, format);
        await (sources.Count == 1 && target is { EndsWithSlash: false, Path.Length: > 0 }
            ? change.RenameOrEnterAsync(CreateSteps, cancellationToken)
            : change.RunAsync(CreateSteps(renames: false), cancellationToken));

        IEnumerable<FolderStep> CreateSteps(bool renames) =>
            sources.Select(from => createStep(new() { From = from, To = FolderPath.Join(target.Path, renames ? "" : GetName(from)) }));

        static string GetName(string path) => path.Split('/')[^1];
    }
}
