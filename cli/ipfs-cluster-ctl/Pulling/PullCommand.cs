using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Folders;
using Cluster.Ctl.Ignoring;
using Cluster.Ctl.Mirroring;
using Cluster.Ctl.Output;
using Cluster.Model;
using Google.Protobuf.WellKnownTypes;
using Ipld;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Pulling;

/// <summary><c>folder pull</c>, and <c>folder diff</c> with a local directory.</summary>
internal static class PullCommand
{
    /// <summary>The options that select and compare local files.</summary>
    public static IReadOnlyList<Option> LocalOptions { get; } =
    [
        Option.Boolean("Read all local files, even those that seem unchanged since the last pull", "checksum"),
        .. UploadFilter.Options,
    ];

    public static Command Command { get; } = new("pull", "Bring a local directory up to date with a folder")
    {
        Description = """
            Fetches only what differs, replaces each file in one step, and restores modes,
            dates and symbolic links. After a break, run it again. If PATH is a file, it is
            saved in DIR.

            A file that was changed or created in DIR is kept and listed, and the exit code
            is then 3. It recognizes its own files by a record in ~/.cache/ipfs-cluster-ctl;
            without that, it keeps every file that differs. No file gets a setuid or setgid bit.

            Examples:
              ipfs-cluster-ctl folder pull --delete photos ~/photos
              ipfs-cluster-ctl folder pull photos@3/2026 ./restored
            """,
        Arguments = "<NAME[@VERSION][/PATH]> <DIR>",
        MaxArguments = 2,
        Options =
        [
            Option.Boolean("Remove the files that the folder no longer has", "delete"),
            Option.Boolean("Also replace, and with --delete remove, files that were changed or created in DIR", "force"),
            Option.Boolean("Only list what it would change", "dry-run"),
            Option.Boolean("Print nothing unless something is wrong", "quieter", "Q"),
            .. LocalOptions,
            FolderOptions.Owner,
        ],
        Action = WithExitCode(PullAsync),
    };

    /// <summary>Compares a version with a directory, in either order.</summary>
    public static Func<Invocation, CancellationToken, Task<int>> Diff { get; } = WithExitCode(DiffAsync);

    /// <summary>Returns whether an argument means a local directory. A plain word is the name of a folder.</summary>
    public static bool IsLocal(string argument) =>
        argument.Split('/', Path.DirectorySeparatorChar)[0] is "." or ".."
        || (Path.IsPathRooted(argument) && !CidArgument.IsContent(argument));

    /// <summary>Errors go to standard error, where the reader of a cron job's mail finds them.</summary>
    private static Func<Invocation, CancellationToken, Task<int>> WithExitCode(
        Func<Invocation, CtlContext, CancellationToken, Task<int>> work) => async (invocation, cancellationToken) =>
    {
        var exitCode = ExitCodes.Success;
        var command = CtlContext.Command(
            async (_, context, token) => exitCode = await work(invocation, context, token),
            writesContent: !CtlContext.Get(invocation).Json);
        return await command(invocation, cancellationToken) is not ExitCodes.Success and var failure ? failure : exitCode;
    };

    private static async Task<int> PullAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var name, { Length: > 0 } directory])
            throw new CommandException("parsing arguments", "give a folder and a directory, such as photos ./photos");
        var isQuiet = invocation.Boolean("quieter");
        var options = ReadOptions(invocation) with
        {
            Deletes = invocation.Boolean("delete"),
            Forces = invocation.Boolean("force"),
            IsDryRun = invocation.Boolean("dry-run"),
        };
        var root = FindRoot(directory, mustExist: false);
        var (pin, path, _) = await CidArgument.FindAsync(invocation, name, cancellationToken);
        using var state = CopyState.Open(GetStatePath(invocation, root));
        using var line = isQuiet ? new(TextWriter.Null, context.Clock) : ProgressBar.Create(invocation, context);
        var source = new NodeSource(context.Client.ReadFramesAsync<ReadNodesResponse>, pin, context.Clock)
        {
            OnOutage = () => line.ReportText("the connection has broken; trying to continue for up to three minutes"),
        };
        DirectoryCopy copy = null!;
        copy = new(source, Split(path), root, state, options) { OnProgress = () => line.ReportText(Summarize(copy.Counts, source)) };
        var changes = await RunAsync(copy.PullAsync, $"pulling into {directory}", cancellationToken);
        line.Clear();

        await PrintAsync(invocation, context, changes);
        await FolderChange.NoteAsync(invocation, copy.Problems.Select(problem => Describe(directory, problem)));
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, ToJson(pin, copy, source));
        else if (!isQuiet)
            await invocation.Output.PrintAsync($"{(options.IsDryRun ? "Dry run: " : "")}{Summarize(copy.Counts, source)}.\n");
        if (!isQuiet && copy.Counts.Surplus > 0)
        {
            var files = HumanReadable.Count(copy.Counts.Surplus, "file");
            await FolderChange.NoteAsync(invocation, $"the copy has {files} that the folder no longer has. --delete removes them.");
        }

        if (state.Error is { } error && !options.IsDryRun)
            await FolderChange.NoteAsync(invocation, $"this pull is not recorded, so the next will keep all files that differ: {error}");
        return copy.Problems.Count > 0 ? ExitCodes.Incomplete : ExitCodes.Success;
    }

    private static async Task<int> DiffAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var first, var second] || IsLocal(first) == IsLocal(second))
            throw new CommandException("parsing arguments", "give a version and a directory, such as photos ./photos");
        var isReversed = IsLocal(first);
        var directory = isReversed ? first : second;
        var options = ReadOptions(invocation);
        var root = FindRoot(directory, mustExist: true);
        var (pin, path, _) = await CidArgument.FindAsync(invocation, isReversed ? second : first, cancellationToken);
        using var state = CopyState.Read(GetStatePath(invocation, root));
        var source = new NodeSource(context.Client.ReadFramesAsync<ReadNodesResponse>, pin, context.Clock);
        var copy = new DirectoryCopy(source, Split(path), root, state, options);
        var differences = await RunAsync(copy.DiffAsync, $"comparing {directory}", cancellationToken);
        foreach (var difference in differences.Where(difference => isReversed && difference.Kind != DifferenceKind.Changed))
            difference.Kind = difference.Kind == DifferenceKind.Added ? DifferenceKind.Removed : DifferenceKind.Added;
        await PrintAsync(invocation, context, differences);
        foreach (var problem in copy.Problems)
            await invocation.NoteAsync($"could not compare {Describe(directory, problem)}");
        return copy.Problems.Count > 0 ? ExitCodes.Incomplete : differences.Count > 0 ? DiffExitCodes.Differs : ExitCodes.Success;
    }

    private static CopyOptions ReadOptions(Invocation invocation) =>
        new() { ReadsAll = invocation.Boolean("checksum"), Filter = UploadFilter.FromRules(invocation) };

    private static string[] Split(string path) => FolderPath.Join(path).Split('/', StringSplitOptions.RemoveEmptyEntries);

    private static string? GetStatePath(Invocation invocation, string root) =>
        TreeCache.GetPath(invocation.Channels.Environment, "pull", root, target: string.Empty);

    /// <summary>Returns the full path of the directory. Unlike the links in it, one that the user names is followed.</summary>
    private static string FindRoot(string directory, bool mustExist)
    {
        var path = Path.TrimEndingDirectorySeparator(DirectoryArgument.GetFullPath(directory));
        if (Directory.Exists(path))
            return Path.TrimEndingDirectorySeparator(DirectoryArgument.FollowLink(path));
        return !mustExist && FileStatus.Read(path).Error is not null
            ? path
            : throw new CommandException(string.Empty, $"{directory} is not a directory. Check the path.");
    }

    private static async Task<List<FolderDifference>> RunAsync(
        Func<CancellationToken, Task<List<FolderDifference>>> work, string operation, CancellationToken cancellationToken)
    {
        try
        {
            return await work(cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(operation, ErrorText.Describe(error));
        }
        catch (Exception error) when (error is InvalidDataException or IpldDecodeException)
        {
            throw new CommandException(operation, $"{error.Message}.", ExitCodes.PeerError);
        }
    }

    private static async Task PrintAsync(Invocation invocation, CtlContext context, List<FolderDifference> differences)
    {
        foreach (var difference in differences)
            await ApiCommand.PrintAsync(invocation, context, difference, FolderOutput.Format(difference));
    }

    private static string Describe(string directory, (string Path, string Reason) problem) =>
        $"{Path.Join(directory, problem.Path)}: {problem.Reason}.";

    private static string Summarize(PullCounts counts, NodeSource source) =>
        $"{counts.New} new, {counts.Changed} changed, {counts.Removed} removed; fetched {HumanReadable.Bytes((ulong)source.ReceivedBytes)}";

    private static Struct ToJson(Cid pin, DirectoryCopy copy, NodeSource source) => new()
    {
        Fields =
        {
            ["cid"] = Value.ForString($"{pin}"),
            ["new"] = Value.ForNumber(copy.Counts.New),
            ["changed"] = Value.ForNumber(copy.Counts.Changed),
            ["removed"] = Value.ForNumber(copy.Counts.Removed),
            ["surplus"] = Value.ForNumber(copy.Counts.Surplus),
            ["fetchedBytes"] = Value.ForNumber(source.ReceivedBytes),
            ["skipped"] = Value.ForList([.. copy.Problems.Select(static problem => Value.ForStruct(new()
            {
                Fields = { ["path"] = Value.ForString(problem.Path), ["reason"] = Value.ForString(problem.Reason) },
            }))]),
        },
    };
}
