using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Ctl.PinLists;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Ipld;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Commands;

/// <summary><c>pin add --from</c> and <c>pin rm --from</c>. The whole list is parsed before anything changes.</summary>
internal static class BulkPinCommands
{
    private const int MaxFileBytes = 256 << 20;
    private const int MaxBatchItems = 1000;

    // JSON may take six bytes for a character, and a request has at most 4 MiB.
    private const int MaxBatchCharacters = 512 << 10;

    private static readonly TimeSpan MaxWaitTimeout = TimeSpan.FromDays(1);

    public static Option From { get; } =
        Option.Text("take the items from a file (- for standard input): CIDs, 'ipfs pin ls', CSV or JSON with cid and name", "from");

    public static Task AddAsync(Invocation invocation, CtlContext context, Model.PinOptions given, CancellationToken cancellationToken)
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
        var timeout = invocation.Duration("wait-timeout").ToTimeSpan();
        var wait = !invocation.Boolean("wait") ? null : new PinWait
        {
            Copies = invocation.Integer("wait-limit"),
            Timeout = Duration.FromTimeSpan(timeout > TimeSpan.Zero && timeout < MaxWaitTimeout ? timeout : MaxWaitTimeout),
        };
        return RunAsync(invocation, context, isRemoval: false, common.CalculateSize(), CreateBatch, cancellationToken);

        IMessage CreateBatch(List<PinListItem> items) => new BatchCreatePinsRequest { Requests = { items.Select(ToRequest) }, Wait = wait };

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

    public static Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        return RunAsync(invocation, context, isRemoval: true, 0, CreateBatch, cancellationToken);

        static IMessage CreateBatch(List<PinListItem> items) => new BatchDeletePinsRequest { Cids = { items.Select(item => item.Target) } };
    }

    private static async Task RunAsync(
        Invocation invocation,
        CtlContext context,
        bool isRemoval,
        int commonLength,
        Func<List<PinListItem>, IMessage> createBatch,
        CancellationToken cancellationToken)
    {
        var items = await ReadAsync(invocation, cancellationToken);
        var (done, absent, failed) = (0, 0, 0);
        using var bar = ProgressBar.Create(invocation, context);
        try
        {
            foreach (var batch in Split(items, commonLength))
            {
                bar.Report(done + absent + failed, items.Count);
                var response = await context.Client.CallAsync<BatchPinsResponse>(createBatch(batch), cancellationToken);
                foreach (var (item, result) in batch.Zip(response.Results))
                    await ReportAsync(item, result);
                if (isRemoval && invocation.Boolean("wait"))
                    await WaitForRemovalsAsync(invocation, context, response, cancellationToken);
            }
        }
        finally
        {
            bar.Clear();
            var rest = absent > 0 ? $"; {absent} not in the pinset" : "";
            if (!context.Json)
                await invocation.Output.WriteAsync($"{(isRemoval ? "Unpinned" : "Pinned")}: {done} of {items.Count}{rest}\n");
        }

        if (failed > 0)
            throw new CommandException(isRemoval ? "unpinning" : "pinning", $"{failed} of {items.Count} items failed", ExitCodes.PeerError);

        async Task ReportAsync(PinListItem item, PinResult result)
        {
            if (context.Json)
                await invocation.Output.WriteAsync(ApiJson.Formatter.Format(result) + "\n");
            switch (result.Error)
            {
                case null:
                    done++;
                    break;
                case { Status: "NOT_FOUND" } when isRemoval:
                    absent++;
                    break;
                default:
                    failed++;
                    bar.Clear();
                    var reason = TerminalText.Escape($"{item.Target}: {result.Error.Message}");
                    await invocation.Error.WriteAsync($"line {item.Line}: {reason}\n");
                    break;
            }
        }
    }

    private static async Task WaitForRemovalsAsync(
        Invocation invocation, CtlContext context, BatchPinsResponse response, CancellationToken cancellationToken)
    {
        var (limit, timeout) = (invocation.Integer("wait-limit"), invocation.Duration("wait-timeout"));
        var options = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(response.Results.Where(result => result.Error is null), options, async (result, ended) =>
            await PinStatusWaiter.ForAsync(
                context, Cid.Parse(result.Cid), Model.TrackerStatus.Unpinned, limit, timeout, ended, startsAtOnce: true));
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
            throw new CommandException($"reading {(path == "-" ? "standard input" : path)}", error.Message);
        }
    }
}
