using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary><c>folder mv</c> and <c>folder cp</c>.</summary>
internal static class TransferCommands
{
    private const string NamingHelp = """
        A single source gets the last PATH as its name, unless that is a directory or ends
        in /. A file replaces a file, and missing directories are created.
        """;

    public static Command Move { get; } = new("mv", "Move or rename files within a stored folder")
    {
        Description = $"""
            {NamingHelp}

            {FolderCommands.SharedHelp}

            Example:
              ipfs-cluster-ctl folder mv photos/new.jpg photos/2027/
            """,
        Arguments = "<FOLDER/PATH>... <FOLDER/PATH>",
        Options = [FolderOptions.NoClobber, .. FolderOptions.Change],
        Action = FolderChange.Command(static (invocation, _, cancellationToken) => RunAsync(invocation, moves: true, cancellationToken)),
    };

    public static Command Copy { get; } = new("cp", "Copy files into a stored folder, from itself, an old version or another pin")
    {
        Description = $"""
            {NamingHelp}
            A directory from another version or pin is merged with one that exists. Nothing
            is uploaded.

            {FolderCommands.SharedHelp}

            Examples:
              ipfs-cluster-ctl folder cp photos/new.jpg photos/2027/
              ipfs-cluster-ctl folder cp photos@3/2026/old.jpg photos/2026/
            """,
        Arguments = "<FOLDER[@VERSION][/PATH]>... <FOLDER/PATH>",
        Options =
        [
            Option.Boolean("Has no effect, because directories are always copied", "recursive", "r"),
            FolderOptions.NoClobber,
            .. FolderOptions.Change,
        ],
        Action = FolderChange.Command(static (invocation, _, cancellationToken) => RunAsync(invocation, moves: false, cancellationToken)),
    };

    private static async Task RunAsync(Invocation invocation, bool moves, CancellationToken cancellationToken)
    {
        var format = FolderOptions.ReadProfile(invocation);
        List<FolderPath> paths = [];
        foreach (var argument in invocation.Arguments)
            paths.Add(await FolderPath.ResolveAsync(invocation, argument, cancellationToken));
        if (paths is not [_, .., var target] || paths[..^1].Exists(source => source.Path.Length == 0 && source.HasSameFolder(target)))
            throw new CommandException("parsing arguments", "give the entries and then their new place, such as photos/a.jpg photos/2027/");
        var sources = paths[..^1];
        if (moves && !sources.TrueForAll(target.HasSameFolder))
            throw new CommandException("parsing arguments", "give paths within one folder. \"folder cp\" copies from another one.");
        PutCommand.RequireDistinct(sources.Select(GetName));

        var change = new FolderChange(invocation, target, format);
        if (sources is not [var single] || target.EndsWithSlash || target.Path.Length == 0)
            await change.RunAsync(CreateSteps(renames: false), cancellationToken);
        else if (single.HasSameFolder(target))
            await change.RenameOrEnterAsync(CreateSteps, cancellationToken);
        else
            await change.RunAsync(CreateSteps(renames: !await change.IsDirectoryAsync(cancellationToken)), cancellationToken);

        IEnumerable<FolderStep> CreateSteps(bool renames) =>
            sources.Select(source => CreateStep(source, FolderPath.Join(target.Path, renames ? "" : GetName(source))));

        FolderStep CreateStep(FolderPath source, string to)
        {
            var noReplace = invocation.Boolean("no-clobber");
            if (!source.HasSameFolder(target))
                return new() { Link = new() { Path = to, Source = $"{source.Cid}/{source.Path}", NoReplace = noReplace } };
            var transfer = new TransferStep { From = source.Path, To = to, NoReplace = noReplace };
            return moves ? new() { Move = transfer } : new() { Copy = transfer };
        }
    }

    private static string GetName(FolderPath source) => FolderPath.Join(source.Folder, source.Path).Split('/')[^1];
}
