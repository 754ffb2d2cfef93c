using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>ls</c>.</summary>
internal static class ListCommand
{
    private const int PageSize = 200;

    public static Command Command { get; } = new("ls", "List a pinned directory")
    {
        Description = """
            Prints the CID, the size and the name of each entry. The name of a directory
            ends in a slash. To list the pins themselves, use "pin ls".

            Example:
              ipfs-cluster-ctl ls bafy.../2026
            """,
        Arguments = "<CID>[/path]",
        MaxArguments = 1,
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (cid, path) = CidArgument.ParseContent(invocation.Argument(0));
        var request = new GetContentInfoRequest { Cid = $"{cid}", Path = path };
        var info = await context.Client.CallAsync<ContentInfo>(request, cancellationToken);
        var entries = info.Type switch
        {
            EntryType.Directory =>
                context.Client.CallStreamAsync<ContentEntry>(new ListDirectoryRequest { Cid = $"{cid}", Path = path }, cancellationToken),
            EntryType.Unspecified => throw new CommandException(string.Empty, $"{cid} is neither a file nor a directory."),
            _ => AsyncEnumerable.Repeat(
                new ContentEntry { Name = info.Name, Cid = info.Cid, Type = info.Type, SizeBytes = info.SizeBytes }, 1),
        };
        if (context.GetTableWidth(invocation) is { } width)
        {
            await WriteTableAsync(invocation.Output, width, entries, cancellationToken);
            return;
        }

        await foreach (var entry in entries)
        {
            var size = entry.Type == EntryType.Directory ? "-" : $"{entry.SizeBytes}";
            await ApiCommand.PrintAsync(invocation, context, entry, $"{entry.Cid} {size} {TerminalText.Escape(GetName(entry))}\n");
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

    private static string GetName(ContentEntry entry) => entry.Type == EntryType.Directory ? entry.Name + "/" : entry.Name;

    private static string FormatSize(ContentEntry entry) =>
        entry.Type == EntryType.Directory ? "-" : HumanReadable.Bytes((ulong)entry.SizeBytes);
}
