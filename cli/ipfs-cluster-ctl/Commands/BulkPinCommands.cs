using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.PinLists;

namespace Cluster.Ctl.Commands;

/// <summary><c>pin add --from</c> and <c>pin rm --from</c>. The whole list is parsed before anything changes.</summary>
internal static class BulkPinCommands
{
    private const int MaxFileBytes = 256 << 20;
    private const int MaxBatchItems = 1000;

    // JSON may take six bytes for a character, and a request has at most 4 MiB.
    private const int MaxBatchCharacters = 512 << 10;

    public static Option From { get; } =
        Option.Text("take the items from a file (- for standard input): CIDs, 'ipfs pin ls', CSV or JSON with cid and name", "from");

    public static async Task AddAsync(
        Invocation invocation, CtlContext context, Model.PinOptions given, CancellationToken cancellationToken)
    {
        var common = new PinOptions
        {
            Name = given.Name,
            Metadata = { (given.Metadata ?? Model.Metadata.Empty).ToDictionary() },
            MinCopies = given.Replication.Minimum,
            MaxCopies = given.Replication.Maximum,
            ExpireTime = given.ExpireAt.IsZero ? null : new() { Seconds = given.ExpireAt.UnixSeconds },
            PreferredPeers = { given.UserAllocations?.Select(peer => peer.ToString()) ?? [] },
        };
        if (invocation.Boolean("wait") && common.MaxCopies > 0 && invocation.Integer("wait-limit") > common.MaxCopies)
            throw new CommandException("parsing arguments", "--wait-limit is above the replication factor");
        var items = await ReadAsync(invocation, cancellationToken);
        await using var run = new BulkPinRun(invocation, context, items.Count, isRemoval: false);
        foreach (var batch in Split(items, common.CalculateSize()))
            await run.SendAsync(batch, new BatchCreatePinsRequest { Requests = { batch.Select(ToRequest) } }, cancellationToken);

        // Only now, so that content which nobody has does not keep the rest of the list from being pinned.
        foreach (var batch in run.TakeAwaited().Chunk(MaxBatchItems))
        {
            var request = new BatchWaitPinsRequest { Cids = { batch.Select(item => item.Target) }, Wait = run.CreateWait() };
            await run.SendAsync(batch, request, cancellationToken);
        }

        run.ThrowIfFailed();

        CreatePinRequest ToRequest(PinListItem item) => new()
        {
            Cid = item.Target,
            Options = new(common)
            {
                Name = item.Name.Length > 0 ? item.Name : given.Name,
                Direct = invocation.IsGiven("mode") ? given.Mode == Model.PinMode.Direct : item.IsDirect,
            },
        };
    }

    public static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var items = await ReadAsync(invocation, cancellationToken);
        await using var run = new BulkPinRun(invocation, context, items.Count, isRemoval: true);
        foreach (var batch in Split(items, 0))
        {
            var request = new BatchDeletePinsRequest { Cids = { batch.Select(item => item.Target) }, Wait = run.CreateWait() };
            await run.SendAsync(batch, request, cancellationToken);
        }

        run.ThrowIfFailed();
    }

    private static IEnumerable<List<PinListItem>> Split(IReadOnlyList<PinListItem> items, int commonLength)
    {
        var (batch, total) = (new List<PinListItem>(), 0);
        foreach (var item in items)
        {
            var length = commonLength + item.Target.Length + item.Name.Length;
            if (batch.Count == MaxBatchItems || (batch.Count > 0 && total + length > MaxBatchCharacters))
            {
                yield return batch;
                (batch, total) = ([], 0);
            }

            batch.Add(item);
            total += length;
        }

        if (batch.Count > 0)
            yield return batch;
    }

    private static async Task<IReadOnlyList<PinListItem>> ReadAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var path = invocation.Text("from");
        if (invocation.Arguments.Count > 0 || path.Length == 0)
            throw new CommandException("parsing arguments", "give either a CID or --from with a file");
        try
        {
            await using var file = path == "-" ? null : File.OpenRead(path);
            using var content = new MemoryStream();
            var buffer = new byte[64 << 10];
            while (await (file ?? invocation.Channels.InputBytes).ReadAsync(buffer, cancellationToken) is > 0 and var read)
            {
                if ((file is { CanSeek: true } && file.Length > MaxFileBytes) || content.Length + read > MaxFileBytes)
                    throw new FormatException("a list has at most 256 MiB; split it");
                content.Write(buffer, 0, read);
            }

            // An empty file is a failed export, while a pipe may have nothing to pass on.
            var items = PinListParser.Parse(content.GetBuffer().AsSpan(0, (int)content.Length));
            return items.Count > 0 || file is null ? items : throw new FormatException("the file has no CIDs");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            var reason = Directory.Exists(path) ? "it is a directory; give a list of CIDs, or use 'add -r'" : error.Message;
            throw new CommandException($"reading {(path == "-" ? "standard input" : path)}", reason);
        }
    }
}
