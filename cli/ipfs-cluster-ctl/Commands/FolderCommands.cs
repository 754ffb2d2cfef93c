using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Ignoring;
using Cluster.RestClient;
using Google.Protobuf.WellKnownTypes;
using Ipld;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Commands;

/// <summary><c>folder</c>.</summary>
internal static class FolderCommands
{
    private const string SharedHelp = """
        FOLDER is the name or the CID of a pin. The command pins a new version with the
        name, copies, placement rule, metadata and expiry of the old one, and prints its
        CID. The old version stays pinned unless you give --unpin.

        It trusts the old version as "add --trust-base" does: damage since the holders
        last hashed it goes unnoticed, and the new version inherits it.
        """;

    private static readonly Option Unpin = Option.Boolean("Unpin the old version once the new one has its copies", "unpin");

    public static Command Group { get; } = new("folder", "Change a stored folder without having its files")
    {
        Subcommands =
        [
            new("put", "Add or replace files in a stored folder")
            {
                Description = $"""
                    Copies files into the directory PATH, which is created if it is missing. As with
                    cp, a single source gets the name PATH, unless that is a directory or ends in /.

                    {SharedHelp}

                    The CID version, the hash and the kind of leaves come from the folder. Repeat the
                    --profile, --chunker or --layout of its add to get the CID of a full add.

                    Example:
                      ipfs-cluster-ctl folder put new.jpg notes.txt photos/2027/
                    """,
                Arguments = "<file>... <FOLDER/PATH>",
                Options =
                [
                    Option.Boolean("Copy directories too, and merge them with those that exist", "recursive", "r"),
                    Unpin,
                    Option.Boolean("With -r, also upload names that start with a dot", "hidden", "H"),
                    .. UploadFilter.Options,
                    ProfileOption.Option,
                    Option.Text("Cut files into blocks by size-BYTES or rabin-MIN-AVG-MAX", "chunker", "s")
                        with { Default = "size-262144" },
                    Option.Text("Shape of a file's tree of blocks: balanced or trickle", "layout"),
                    Option.Boolean("Use raw leaves, even if the folder shows none", "raw-leaves"),
                ],
                Action = CtlContext.Command(PutAsync),
            },
            new("rm", "Remove files from a stored folder")
            {
                Description = $"""
                    {SharedHelp}

                    Example:
                      ipfs-cluster-ctl folder rm photos/2026/old.jpg
                    """,
                Arguments = "<FOLDER/PATH>...",
                Options = [Option.Boolean("Remove directories with all that is in them", "recursive", "r"), Unpin, ProfileOption.Option],
                Action = CtlContext.Command(RemoveAsync),
            },
        ],
    };

    private static async Task PutAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count < 2)
            throw new CommandException("parsing arguments", "give the files, and then their place in the folder, such as photos/2027/");
        if (invocation.Text("layout") is not ("" or "balanced" or "trickle"))
            throw new CommandException("parsing layout", "give balanced or trickle");
        var profile = ProfileOption.Read(invocation, "layout", "chunker", "raw-leaves");
        var (target, given) = (FolderPath.Parse(invocation.Arguments[^1]), invocation.Arguments.SkipLast(1));
        string[] paths = [.. OperatingSystem.IsWindows() ? given.SelectMany(Platform.Wildcards.Expand) : given];
        var input = paths.Contains("-") ? await invocation.OpenInputAsync() : Stream.Null;
        var filter = UploadFilter.FromOptions(invocation);
        var sources = UploadSources.Open(paths, invocation.Boolean("recursive"), filter, context.Endpoints, input);
        var progress = AddProgress.Create(invocation.Channels, sources, quiet: context.Json);
        var change = new FolderChange
        {
            Folder = target.Folder,
            ApplyAsync = (editor, parts, token) => CopyAsync(editor, parts, target, paths, token),
            Import = new()
            {
                Chunker = profile?.Chunker ?? invocation.Text("chunker"),
                Shape = profile?.Shape ?? new(),
                Trickle = invocation.Text("layout") == "trickle",
                RawLeaves = invocation.Boolean("raw-leaves"),
            },
            CidVersion = profile?.CidVersion,
            ReadParts = sources.PartsAsync,
            IsRepeatable = sources.LocalPaths is not null,
            Source = string.Join('\0', [Environment.MachineName, .. sources.LocalPaths ?? paths, .. target.Names]),
            ContentBytes = sources.TotalBytes(),
            Progress = progress is null ? null : progress.Report,
            NoteAsync = text => NoteAsync(invocation, progress, text),
        };
        await RunAsync(invocation, change, progress, cancellationToken);
        foreach (var note in sources.GetNotes(context.Json))
            await invocation.NoteAsync(note);
    }

    private static async Task CopyAsync(
        FolderEditor editor, IAsyncEnumerable<ImportPart> parts, FolderPath target, string[] paths, CancellationToken cancellationToken)
    {
        // As with cp, "DIR/." stands for the contents of a directory.
        var renames = paths is [var single] && (Path.GetFileName(Path.TrimEndingDirectorySeparator(single)) == "."
            || (!target.EndsWithSlash && await editor.IsDirectoryAsync(target.Names, cancellationToken) != true));
        var topNames = new HashSet<string>(StringComparer.Ordinal);
        await foreach (var part in parts.WithCancellation(cancellationToken))
        {
            var names = part.Path[1..].Split('/');
            if (names is [var top] && !topNames.Add(top))
                throw new CommandException(string.Empty, $"two sources have the name \"{top}\", so one would replace the other.");
            await editor.PutAsync([.. target.Names, .. names.Skip(renames ? 1 : 0)], part.Kind, part.Content, cancellationToken);
        }
    }

    private static Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var paths = invocation.Arguments.Select(FolderPath.Parse).ToList();
        if (paths.Count == 0 || paths.Exists(path => path.Names.Count == 0 || path.Folder != paths[0].Folder))
        {
            throw new CommandException(
                "parsing arguments", "give paths within one folder, such as photos/old.jpg. To remove a whole folder, use \"pin rm\".");
        }

        var profile = ProfileOption.Read(invocation);
        var change = new FolderChange
        {
            Folder = paths[0].Folder,
            ApplyAsync = async (editor, _, token) =>
            {
                foreach (var names in paths.Select(static path => path.Names))
                {
                    if (!invocation.Boolean("recursive") && await editor.IsDirectoryAsync(names, token) == true)
                        throw new CommandException("", $"{string.Join('/', names)} is a directory. Add -r to remove it with its contents.");
                    await editor.RemoveAsync(names, token);
                }
            },
            Import = new() { Shape = profile?.Shape ?? new() },
            CidVersion = profile?.CidVersion,
            Source = string.Join('\0', invocation.Arguments.Prepend(Environment.MachineName)),
            NoteAsync = text => NoteAsync(invocation, progress: null, text),
        };
        return RunAsync(invocation, change, progress: null, cancellationToken);
    }

    private static async Task RunAsync(
        Invocation invocation, FolderChange change, AddProgress? progress, CancellationToken cancellationToken)
    {
        var context = CtlContext.Get(invocation);
        var changer = new FolderChanger(context.Client, change, context.Clock);
        Cid root = default, earlier;
        try
        {
            (root, earlier) = await changer.ChangeAsync(cancellationToken);
        }
        catch (FolderChangeException error)
        {
            var exitCode = error.InnerException is ClusterApiException ? ExitCodes.PeerError : ExitCodes.Failure;
            throw new CommandException(string.Empty, error.Message, exitCode);
        }
        finally
        {
            progress?.Clear();
            if (!root.IsDefined && changer.HasPieces)
                await change.NoteAsync("the cluster keeps what was sent for seven days, for the same command. See \"uploads ls\".");
        }

        var result = new Struct { Fields = { ["cid"] = Value.ForString($"{root}"), ["base"] = Value.ForString($"{earlier}") } };
        await ApiCommand.PrintAsync(invocation, context, result, $"{root}\n");
        await invocation.Output.FlushAsync(cancellationToken);
        if (root == earlier)
            await change.NoteAsync("the folder has this content already, so there is no new version.");
        else if (invocation.Boolean("unpin"))
            await UnpinAsync(context, earlier, cancellationToken);
    }

    private static async Task UnpinAsync(CtlContext context, Cid earlier, CancellationToken cancellationToken)
    {
        try
        {
            if (await FindOtherOwnerAsync(context.Client, earlier.ToString(), cancellationToken) is { } owner)
            {
                throw new CommandException(
                    string.Empty,
                    $"the new version is pinned, but so is {earlier}, because the user {owner} keeps it too. "
                    + $"\"pin rm {earlier}\" removes it for everybody.");
            }

            await context.Client.CallAsync<Pin>(new DeletePinRequest { Cid = earlier.ToString() }, cancellationToken);
        }
        catch (ClusterApiException error)
        {
            var text = $"the new version is pinned, but unpinning {earlier} has failed: {error.Message}";
            throw new CommandException(string.Empty, text, ExitCodes.PeerError);
        }
    }

    /// <summary>An administrator's unpin also takes the content from its users, who do not get the new version.</summary>
    private static async Task<string?> FindOtherOwnerAsync(ClusterClient client, string cid, CancellationToken cancellationToken)
    {
        var listed = await client.CallAsync<ListPinsResponse>(new ListPinsRequest { Query = cid }, cancellationToken);
        if (listed.Pins.FirstOrDefault(pin => pin.Cid == cid) is not { Owners: { Count: > 0 } owners })
            return null;
        var caller = await client.CallAsync<GetCallerResponse>(new GetCallerRequest(), cancellationToken);
        return owners.FirstOrDefault(owner => owner != caller.User?.Name);
    }

    /// <summary>A script may read both outputs as one JSON document.</summary>
    private static async Task NoteAsync(Invocation invocation, AddProgress? progress, string text)
    {
        progress?.Clear();
        if (!CtlContext.Get(invocation).Json)
            await invocation.NoteAsync(text);
    }
}
