using Cluster.CommandLine;
using Cluster.Ctl.Downloads;
using Cluster.Ctl.Mirroring;
using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.Web;

namespace Cluster.Ctl.Commands;

/// <summary><c>get</c> and <c>cat</c>.</summary>
internal static class ContentCommands
{
    private const string Incomplete = "The peer or the network broke the download off; \"status CID\" shows if a copy can be reached.";

    public static Command Get { get; } = new("get", "Save a pinned file or directory")
    {
        Description = """
            Works through any peer, also one that holds no copy. The result is named after
            the last part of the path, or else after the given name or CID. It appears only
            when it is complete, and never replaces anything that exists. Stored modes and
            times are restored. A name that this system forbids is changed, with a note.
            If it is interrupted after 64 MiB or more, the same command continues it.

            Examples:
              ipfs-cluster-ctl get -o photos bafy...
              ipfs-cluster-ctl get photos@3/2026/beach.jpg
            """,
        Arguments = "<CID|NAME[@VERSION]>[/path]",
        Options = [Option.Text("Save under this `PATH`, or in it if it is a directory", "output", "o"), Folders.FolderOptions.Owner],
        Action = CtlContext.Command(GetAsync),
    };

    public static Command Cat { get; } = new("cat", "Print a pinned file")
    {
        Description = """
            Works through any peer, also one that holds no copy. Errors go to standard
            error, and the exit code is 0 only if the whole file was printed.

            Example:
              ipfs-cluster-ctl cat bafy.../notes.txt
            """,
        Arguments = "<CID|NAME[@VERSION]>[/path]...",
        Options = [Folders.FolderOptions.Owner],
        Action = CtlContext.Command(CatAsync, writesContent: true),
    };

    private static async Task CatAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var output = invocation.Channels.OutputBytes;
        var files = await invocation.Arguments.DefaultIfEmpty("").ToAsyncEnumerable()
            .Select(async (string text, CancellationToken token) => await CidArgument.FindAsync(invocation, text, token))
            .ToListAsync(cancellationToken);
        foreach (var (cid, path, _) in files)
        {
            try
            {
                await context.Client.ReadContentAsync(cid, path, asTar: false, CopyAsync, cancellationToken);
            }
            catch (IOException error)
            {
                throw new CommandException("printing the file", Describe(error), GetExitCode(error));
            }
        }

        Task CopyAsync(Stream content, CancellationToken token) => content.CopyToAsync(output, token);
    }

    private static async Task GetAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count > 1)
            throw new CommandException(string.Empty, "get takes one CID. Name the place to save it with -o PATH.");
        var (cid, path, pinName) = await CidArgument.FindAsync(invocation, invocation.Argument(0), cancellationToken);
        var fullPath = pinName.Length > 0 ? $"{pinName}/{path}".TrimEnd('/') : path;
        var name = fullPath.Split('/')[^1] is not ("" or "." or "..") and var last ? last : $"{cid}";
        var target = ChooseTarget(invocation.Text("output"), LocalNames.Fit(name, OperatingSystem.IsWindows()));
        var progress = context.Json || !invocation.Channels.IsTerminal ? TextWriter.Null : invocation.Error;
        using var line = new ProgressBar(progress, context.Clock);
        var extractor = new ArchiveExtractor(target) { Progress = (files, bytes) => line.ReportText(Summarize(files, bytes)) };
        StagingFolder? staging = null;
        try
        {
            staging = StagingFolder.Open(target, $"{cid}/{path}");
            await new Download(context.Client, cid, path, staging, extractor) { NoteAsync = NoteAsync, Clock = context.Clock }
                .RunAsync(cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            var outcome = staging is { IsKept: true } ? string.Empty : " Nothing was saved.";
            throw new CommandException($"saving {target}", Describe(error) + outcome, GetExitCode(error));
        }
        finally
        {
            staging?.Dispose();
        }

        line.Clear();
        foreach (var note in extractor.Notes)
            await invocation.NoteAsync(note);
        var result = new Google.Protobuf.WellKnownTypes.Struct
        {
            Fields =
            {
                ["path"] = new() { StringValue = target },
                ["files"] = new() { NumberValue = extractor.Files },
                ["bytes"] = new() { NumberValue = extractor.Bytes },
            },
        };
        await (context.Json
            ? JsonOutput.WriteAsync(invocation.Output, result)
            : invocation.Output.PrintAsync($"saved {TerminalText.Escape(target)} ({Summarize(extractor.Files, extractor.Bytes)})\n"));

        Task NoteAsync(string text)
        {
            line.Clear();
            return invocation.NoteAsync(text);
        }
    }

    public static string ChooseTarget(string output, string name)
    {
        if (output == "-")
            throw new CommandException(string.Empty, "get saves to a file. To print to standard output, use \"cat\".");

        // .NET would read a ".." after a symbolic link differently from the system. Any other path keeps the user's spelling.
        if (output.Length > 0 && DirectoryArgument.GetFullPath(output) is var resolved && resolved != Path.GetFullPath(output))
            output = resolved;
        var target = output.Length == 0 ? name : Directory.Exists(output) ? Path.Join(output, name)
            : output.TrimEnd('/', Path.DirectorySeparatorChar);
        if (FileStatus.Read(target).Error is null)
            throw new CommandException(string.Empty, $"{target} exists already. Remove it, or choose another name with -o PATH.");
        return Path.GetDirectoryName(Path.GetFullPath(target)) is { } parent && !Directory.Exists(parent)
            ? throw new CommandException(string.Empty, $"the directory {parent} does not exist. Create it first.")
            : target;
    }

    private static string Summarize(long files, long bytes) => $"{HumanReadable.Count(files, "file")}, {HumanReadable.Bytes((ulong)bytes)}";

    private static int GetExitCode(Exception error) => Download.IsLocal(error) ? ExitCodes.Failure : ExitCodes.PeerError;

    private static string Describe(Exception error) =>
        Download.IsLocal(error) || error is InvalidDataException ? ErrorText.Describe(error).TrimEnd('.') + "." : Incomplete;
}
