using System.Formats.Tar;
using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Downloads;
using Cluster.Ctl.Output;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary><c>ls</c>.</summary>
internal static class ListCommand
{
    private const int PageSize = 200;
    private const int MaxLinkBytes = 8192;

    public static Command Command { get; } = new("ls", "List a pinned directory")
    {
        Description = """
            Prints the CID, the size and the name of each entry, sorted by name. A directory
            ends in /. A symbolic link ends in @ on a terminal, and is otherwise named on
            standard error. To list the pins themselves, use "pin ls".

            Example:
              ipfs-cluster-ctl ls bafy.../2026
            """,
        Arguments = "<CID>[/path]",
        MaxArguments = 1,
        Options = [Option.Boolean("Print entries as they arrive, so that a huge directory begins at once", "unsorted", "U")],
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (cid, path) = CidArgument.ParseContent(invocation.Argument(0));
        var request = new GetContentInfoRequest { Cid = $"{cid}", Path = path };
        var info = await context.Client.CallAsync<ContentInfo>(request, cancellationToken);
        if (await IsLinkAsync(context, cid, path, info, cancellationToken))
            info.Type = EntryType.Symlink;
        var entries = info.Type switch
        {
            EntryType.Directory =>
                context.Client.CallStreamAsync<ContentEntry>(new ListDirectoryRequest { Cid = $"{cid}", Path = path }, cancellationToken),
            EntryType.Unspecified => throw new CommandException(string.Empty, $"{cid} is neither a file nor a directory."),
            _ => AsyncEnumerable.Repeat(
                new ContentEntry { Name = info.Name, Cid = info.Cid, Type = info.Type, SizeBytes = info.SizeBytes }, 1),
        };
        await PrintAsync(invocation, context, invocation.Boolean("unsorted") ? entries : Sort(entries), cancellationToken);
    }

    /// <summary>Sorts entries by name. A large directory is stored in the order of the hashes of its names.</summary>
    public static IAsyncEnumerable<ContentEntry> Sort(IAsyncEnumerable<ContentEntry> entries) =>
        entries.OrderBy(static entry => entry.Name, Comparer<string>.Create(FolderWalk.CompareBytes));

    public static async Task PrintAsync(
        Invocation invocation, CtlContext context, IAsyncEnumerable<ContentEntry> entries, CancellationToken cancellationToken)
    {
        if (context.GetTableWidth(invocation) is { } width)
        {
            await WriteTableAsync(invocation.Output, width, entries, cancellationToken);
            return;
        }

        await foreach (var entry in entries)
        {
            // Scripts pass these names on to "get", and could not tell a link's mark from an @ that belongs to the name.
            var columns = entry.Type == EntryType.Directory ? $"- {entry.Name}/" : $"{entry.SizeBytes} {entry.Name}";
            await ApiCommand.PrintAsync(invocation, context, entry, $"{entry.Cid} {TerminalText.Escape(columns)}\n");
            if (entry.Type == EntryType.Symlink && !context.Json)
                await invocation.NoteAsync($"{entry.Name} is a symbolic link.");
        }
    }

    private static async Task WriteTableAsync(
        TextWriter output, int width, IAsyncEnumerable<ContentEntry> entries, CancellationToken cancellationToken)
    {
        var table = new Table(width, new("CID"), new("SIZE") { IsNumber = true }, new("NAME"));
        await foreach (var page in entries.Chunk(PageSize).WithCancellation(cancellationToken))
        {
            await output.WriteAsync(table.Format(page.Select(static entry => (string[])[entry.Cid, FormatSize(entry), GetName(entry)])));
            await output.FlushAsync(cancellationToken);
        }

        if (table.IsEmpty)
            await output.WriteAsync("The directory is empty.\n");
    }

    /// <summary>The peer describes a symbolic link as a file. Only its archive tells the two apart.</summary>
    private static async Task<bool> IsLinkAsync(
        CtlContext context, Cid root, string path, ContentInfo info, CancellationToken cancellationToken)
    {
        var isLink = false;
        if (info is { Type: EntryType.File, DagSizeBytes: > 0 and <= MaxLinkBytes })
            await context.Client.ReadContentAsync(root, path, asTar: true, ReadAsync, cancellationToken);
        return isLink;

        async Task ReadAsync(Stream archive, CancellationToken token)
        {
            await using var reader = new TarEntryReader(archive);
            isLink = await reader.ReadAsync(token) is { Entry.EntryType: TarEntryType.SymbolicLink };
        }
    }

    private static string GetName(ContentEntry entry) =>
        entry.Name + entry.Type switch { EntryType.Directory => "/", EntryType.Symlink => "@", _ => "" };

    private static string FormatSize(ContentEntry entry) =>
        entry.Type is EntryType.Directory or EntryType.Symlink ? "-" : HumanReadable.Bytes((ulong)entry.SizeBytes);
}
