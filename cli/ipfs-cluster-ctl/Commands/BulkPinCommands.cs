using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model.PinLists;
using PinListFormat = Cluster.Model.PinLists.PinListFormat;

namespace Cluster.Ctl.Commands;

/// <summary><c>pin add --from</c> and <c>pin rm --from</c>. The whole list is parsed before anything changes.</summary>
internal static class BulkPinCommands
{
    private const int MaxFileBytes = 256 << 20;
    private const int MaxBatchItems = 1000;

    // JSON may take six bytes for a character, and a request has at most 4 MiB.
    private const int MaxBatchCharacters = 512 << 10;

    public static Option From { get; } =
        Option.Text("Take the items from the list in this `FILE`; - reads standard input", "from");

    public static Option Format { get; } =
        Option.Text("The `FORMAT` of a list whose lines do not tell it: names, or pin-ls for \"ipfs pin ls\"", "format");

    public static async Task AddAsync(
        Invocation invocation, CtlContext context, Model.PinOptions given, CancellationToken cancellationToken)
    {
        if (invocation.Boolean("wait") && given.Replication.Maximum > 0 && invocation.Integer("wait-limit") > given.Replication.Maximum)
            throw new CommandException("parsing arguments", "--wait-limit is above the replication factor");
        var items = await ReadAsync(invocation, PinListParser.Parse, cancellationToken);
        await using var run = new BulkPinRun(invocation, context, items.Count, isRemoval: false);
        foreach (var batch in Split(items, ToRequest, request => request.CalculateSize()))
        {
            var request = new BatchCreatePinsRequest { Requests = { batch.Select(entry => entry.Request) } };
            await run.SendAsync(batch.Select(entry => entry.Item), request, cancellationToken);
        }

        // Only now, so that content which nobody has does not keep the rest of the list from being pinned.
        foreach (var batch in run.TakeAwaited().Chunk(MaxBatchItems))
        {
            var request = new BatchWaitPinsRequest { Cids = { batch.Select(item => item.Target) }, Wait = run.CreateWait() };
            await run.SendAsync(batch, request, cancellationToken);
        }

        run.ThrowIfFailed();

        CreatePinRequest ToRequest(PinListItem item) => item.ToRequest(given, invocation.IsGiven("mode"));
    }

    public static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var given = OwnerOption.Read(invocation);
        var items = await ReadAsync(invocation, PinListParser.ParseByOwner, cancellationToken);
        if (given.Length > 0 && items.FirstOrDefault(item => item.Owner.Length > 0 && item.Owner != given) is { } other)
            throw new CommandException("unpinning", $"line {other.Line} is a pin of {other.Owner}, but --owner names {given}");
        await using var run = new BulkPinRun(invocation, context, items.Count, isRemoval: true);
        foreach (var owned in items.GroupBy(item => given.Length > 0 ? given : item.Owner))
        {
            foreach (var batch in Split([.. owned], item => item.Target, target => target.Length))
            {
                var request = CreateRemoval(invocation, batch.Select(entry => entry.Request), owned.Key, run.CreateWait());
                await run.SendAsync(batch.Select(entry => entry.Item), request, cancellationToken);
            }
        }

        run.ThrowIfFailed();
    }

    /// <summary>Removes one pin of one user. Unlike an item of a list, it is an error if the user has no such pin.</summary>
    public static async Task RemoveOneAsync(
        Invocation invocation, CtlContext context, string path, string owner, CancellationToken cancellationToken)
    {
        var wait = BulkPinRun.CreateWait(invocation, TimeSpan.Zero);
        var request = CreateRemoval(invocation, [path], owner, wait);
        var result = (await context.Client.CallAsync<BatchPinsResponse>(request, cancellationToken)).Results[0];
        if (result.Error is { } error)
        {
            var code = BulkPinRun.IsLate(error) ? ExitCodes.WaitTimeout : ExitCodes.PeerError;
            throw new CommandException($"removing the pin of {owner}", error.Message, code);
        }

        var text = TerminalText.Escape($"Removed {owner}'s pin of {result.Cid}. The content stays if others keep it.");
        await ApiCommand.PrintAsync(invocation, context, result, text + "\n");
    }

    private static BatchDeletePinsRequest CreateRemoval(Invocation invocation, IEnumerable<string> targets, string owner, PinWait? wait) =>
        new() { Cids = { targets }, Owner = owner, Wait = wait, Force = invocation.Boolean("force") };

    private static IEnumerable<List<(PinListItem Item, T Request)>> Split<T>(
        IReadOnlyList<PinListItem> items, Func<PinListItem, T> toRequest, Func<T, int> measure)
    {
        var (batch, total) = (new List<(PinListItem, T)>(), 0);
        foreach (var item in items)
        {
            var request = toRequest(item);
            var length = measure(request);
            if (batch.Count == MaxBatchItems || (batch.Count > 0 && total + length > MaxBatchCharacters))
            {
                yield return batch;
                (batch, total) = ([], 0);
            }

            batch.Add((item, request));
            total += length;
        }

        if (batch.Count > 0)
            yield return batch;
    }

    private static async Task<IReadOnlyList<PinListItem>> ReadAsync(
        Invocation invocation, Func<string, PinListFormat, IReadOnlyList<PinListItem>> parse, CancellationToken cancellationToken)
    {
        var path = invocation.Text("from");
        if (invocation.Arguments.Count > 0 || path.Length == 0)
            throw new CommandException("parsing arguments", "give either a CID or --from with a file");
        var source = path == "-" ? "standard input" : path;
        var format = invocation.Text("format") switch
        {
            "" => PinListFormat.Detected,
            "names" => PinListFormat.Names,
            "pin-ls" => PinListFormat.PinLs,
            _ => throw new CommandException("parsing arguments", "--format is names or pin-ls"),
        };
        try
        {
            await using var file = path == "-" ? null : File.OpenRead(path);
            var input = file ?? await invocation.OpenInputAsync();
            using var content = new MemoryStream();
            var buffer = new byte[64 << 10];
            while (await input.ReadAsync(buffer, cancellationToken).AsTask().WaitAsync(cancellationToken) is > 0 and var read)
            {
                if ((file is { CanSeek: true } && file.Length > MaxFileBytes) || content.Length + read > MaxFileBytes)
                    throw new FormatException("a list has at most 256 MiB; split it");
                content.Write(buffer, 0, read);
            }

            // An empty file is a failed export, while a pipe may have nothing to pass on.
            var items = parse(Model.TextFileDecoder.Decode(content.GetBuffer().AsSpan(0, (int)content.Length)), format);
            return items.Count > 0 || file is null ? items : throw new FormatException("the file has no CIDs");
        }
        catch (UnclearFormatException error)
        {
            throw new CommandException($"reading {source}", $"{error.Message}. Add --format names or --format pin-ls");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            var reason = Directory.Exists(path) ? "it is a directory; give a list of CIDs, or use 'add -r'" : Model.ErrorText.Cause(error);
            throw new CommandException($"reading {source}", reason);
        }
    }
}
