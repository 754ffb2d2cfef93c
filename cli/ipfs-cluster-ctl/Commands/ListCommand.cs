using System.Formats.Tar;
using System.Runtime.CompilerServices;
using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary><c>ls</c>.</summary>
internal static class ListCommand
{
    private const int PageSize = 200;
    private const int MaxLinkBytes = 8192;

    private static readonly TimeSpan PageDelay = TimeSpan.FromMilliseconds(100);

    public static Command Command { get; } = new("ls", "List a pinned directory")
    {
        Description = """
            Prints the CID, the size and the name of each entry, sorted by name. A directory
            ends in /. A symbolic link ends in @ on a terminal, and is otherwise named on
            standard error. To list the pins themselves, use "pin ls".

            --search finds a part of a name, or with * and ? a whole name, in upper or lower
            case. With --limit, a note tells how to get the next page.

            Examples:
              ipfs-cluster-ctl ls bafy.../2026
              ipfs-cluster-ctl ls -r --search '*.jpg' photos
            """,
        Arguments = "<CID|NAME[@VERSION]>[/path]",
        MaxArguments = 1,
        Options =
        [
            Option.Boolean("Print entries as they arrive, so that a huge directory begins at once", "unsorted", "U"),
            Option.Boolean("List all that is below the directory, with paths", "recursive", "r", "R"),
            Option.Boolean("Also print the stored modes and dates; - stands for none", "long", "l"),
            Option.Text("Print only the entries whose name has this `TEXT`", "search"),
            Option.Integer("Print at most this many entries", "limit"),
            Option.Text("Continue after a page that --limit has ended", "page-token"),
            Folders.FolderOptions.Owner,
        ],
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (cid, path, _) = await CidArgument.FindAsync(invocation, invocation.Argument(0), cancellationToken);
        var listing = ReadOptions(invocation);
        var isPlain = listing.CalculateSize() == 0;

        // A plain listing is sorted here, so that older peers can serve it too.
        listing.Cid = $"{cid}";
        listing.Path = path;
        listing.Sorted = !isPlain && !invocation.Boolean("unsorted");
        var request = new GetContentInfoRequest { Cid = $"{cid}", Path = path };
        var info = await context.Client.CallAsync<ContentInfo>(request, cancellationToken);
        if (await IsLinkAsync(context, cid, path, info, cancellationToken))
            info.Type = EntryType.Symlink;
        var entries = info.Type switch
        {
            EntryType.Directory => context.Client.CallStreamAsync<ContentEntry>(listing, cancellationToken),
            EntryType.Unspecified => throw new CommandException(string.Empty, $"{cid} is neither a file nor a directory."),
            _ when listing.Attributes && path.Length > 0 && listing.Filter.Length == 0 => ListInParent(),
            _ => AsyncEnumerable.Repeat(
                new ContentEntry { Name = info.Name, Cid = info.Cid, Type = info.Type, SizeBytes = info.SizeBytes },
                SimilarNames.CreateFilter(listing.Filter)(info.Name) ? 1 : 0),
        };
        var emptyText = listing.PageToken.Length > 0 ? "There are no more entries." : listing.Filter.Length > 0 ? "No name matches." : null;
        var ordered = isPlain && !invocation.Boolean("unsorted") ? Sort(entries) : entries;
        await PrintAsync(invocation, context, ordered, cancellationToken, emptyText, listing.Attributes);

        // Only a listing has the mode and the date of an entry.
        IAsyncEnumerable<ContentEntry> ListInParent()
        {
            var parent = FolderPaths.GetParent(path.TrimEnd('/'));
            var siblings = new ListDirectoryRequest { Cid = $"{cid}", Path = parent, Filter = info.Name, Attributes = true };
            return context.Client.CallStreamAsync<ContentEntry>(siblings, cancellationToken).Where(entry => entry.Name == info.Name);
        }
    }

    private static ListDirectoryRequest ReadOptions(Invocation invocation) => new()
    {
        Recursive = invocation.Boolean("recursive"),
        Attributes = invocation.Boolean("long"),
        Filter = invocation.Text("search"),
        PageSize = invocation.Integer("limit") is >= 0 and var limit
            ? int.CreateSaturating(limit)
            : throw new CommandException("parsing --limit", "it cannot be negative"),
        PageToken = invocation.Text("page-token"),
    };

    /// <summary>Sorts entries by name. A large directory is stored in the order of the hashes of its names.</summary>
    public static IAsyncEnumerable<ContentEntry> Sort(IAsyncEnumerable<ContentEntry> entries) =>
        entries.OrderBy(static entry => entry.Name, Comparer<string>.Create(FolderWalk.CompareBytes));

    public static async Task PrintAsync(
        Invocation invocation,
        CtlContext context,
        IAsyncEnumerable<ContentEntry> entries,
        CancellationToken cancellationToken,
        string? emptyText = null,
        bool isLong = false)
    {
        var table = context.GetTableWidth(invocation) is not { } width ? null
            : isLong ? new Table(width, new("CID"), new("MODE"), new("MODIFIED"), new("SIZE") { IsNumber = true }, new("NAME"))
            : new Table(width, new("CID"), new("SIZE") { IsNumber = true }, new("NAME"));
        await foreach (var page in ReadPagesAsync(entries, context.Clock, cancellationToken))
        {
            await (table is null
                ? WriteLinesAsync(invocation, context, page, isLong)
                : invocation.Output.WriteAsync(
                    table.Format(page.Select(e => (string[])[.. GetFirstColumns(e, isLong), FormatSize(e), GetName(e)]))));
            await invocation.Output.FlushAsync(cancellationToken);
            if (page[^1].NextPageToken is { Length: > 0 } token && !context.Json)
                await invocation.NoteAsync($"there may be more entries. To continue, add --page-token {token}");
        }

        if (table is { IsEmpty: true })
            await invocation.Output.WriteAsync($"{emptyText ?? "The directory is empty."}\n");
    }

    /// <summary>Ends a page early when the peer pauses, so that a search shows what it has found while it goes on.</summary>
    private static async IAsyncEnumerable<List<ContentEntry>> ReadPagesAsync(
        IAsyncEnumerable<ContentEntry> entries, TimeProvider clock, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var source = entries.GetAsyncEnumerator(cancellationToken);
        for (var next = source.MoveNextAsync().AsTask(); await next;)
        {
            var page = new List<ContentEntry>();
            var due = Task.Delay(PageDelay, clock, cancellationToken);
            do
            {
                page.Add(source.Current);
                next = source.MoveNextAsync().AsTask();
            }
            while (page.Count < PageSize && await Task.WhenAny(next, due) == next && next.IsCompletedSuccessfully && await next);
            try
            {
                yield return page;
            }
            finally
            {
                // The source cannot be disposed while it is reading. The loop reports the error of that read.
                await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static async Task WriteLinesAsync(Invocation invocation, CtlContext context, List<ContentEntry> page, bool isLong)
    {
        foreach (var entry in page)
        {
            // Scripts pass these names on to "get", and could not tell a link's mark from an @ that belongs to the name.
            var columns = entry.Type == EntryType.Directory ? $"- {GetPath(entry)}/" : $"{entry.SizeBytes} {GetPath(entry)}";
            var line = $"{string.Join(' ', GetFirstColumns(entry, isLong))} {TerminalText.Escape(columns)}\n";
            await ApiCommand.PrintAsync(invocation, context, entry, line);
            if (entry.Type == EntryType.Symlink && !context.Json)
                await invocation.NoteAsync($"{GetPath(entry)} is a symbolic link.");
        }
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

    private static string[] GetFirstColumns(ContentEntry entry, bool isLong) => !isLong ? [entry.Cid] :
    [
        entry.Cid,
        entry.HasMode ? Convert.ToString(entry.Mode, 8).PadLeft(4, '0') : "-",
        entry.ModifyTime is { } time ? HumanReadable.Time(time) : "-",
    ];

    private static string GetPath(ContentEntry entry) => entry.Directory.Length > 0 ? $"{entry.Directory}/{entry.Name}" : entry.Name;

    private static string GetName(ContentEntry entry) =>
        GetPath(entry) + entry.Type switch { EntryType.Directory => "/", EntryType.Symlink => "@", _ => "" };

    private static string FormatSize(ContentEntry entry) =>
        entry.Type is EntryType.Directory or EntryType.Symlink ? "-" : HumanReadable.Bytes((ulong)entry.SizeBytes);
}
