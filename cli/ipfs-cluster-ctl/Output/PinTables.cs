using Cluster.CommandLine;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Output;

/// <summary>Shows pins and their statuses on a terminal, with the sizes and the counted copies that the public API adds.</summary>
internal sealed class PinTables(CtlContext context, TextWriter output, int width)
{
    // The most CIDs that one request for statuses may have.
    public const int PageSize = 200;
    private const int MaxSizeRequests = 4;

    private static readonly TimeSpan MaxSizeTime = TimeSpan.FromSeconds(5);

    private static readonly Table.Column[] PinColumns =
        [new("CID"), new("NAME") { CanShorten = true }, new("SIZE") { IsNumber = true }, new("COPIES")];

    private readonly GoTime _now = GoTime.Now(context.Clock);
    private TimeSpan _sizeTime;

    /// <summary>Returns "pinned" if all holders agree, and otherwise the peers that are in another status.</summary>
    public static string Summarize(GlobalPinInfo status) => Summarize(GetHolders(status, null));

    public async Task WritePinsAsync(IAsyncEnumerable<Pin> pins, CancellationToken cancellationToken)
    {
        var table = new Table(width, [.. PinColumns, new("EXPIRES") { IsOptional = true }, new("ADDED") { IsOptional = true }]);
        await WriteAsync(table, pins, pin => pin.Cid, ToRow, "No pins to show.", cancellationToken);

        string[] ToRow(Pin pin, Api.PinStatus? count) =>
        [
            $"{pin.Cid}", pin.Options.Name, FormatSize(count), FormatCopies(count),
            GetExpiry(pin, count) is { IsZero: false } expiry ? HumanReadable.Age(expiry, _now) : "never",
            HumanReadable.Age(pin.Timestamp, _now),
        ];
    }

    public Task WriteStatusesAsync(IAsyncEnumerable<GlobalPinInfo> statuses, string emptyText, CancellationToken cancellationToken) =>
        WriteAsync(
            new Table(width, [.. PinColumns, new("STATUS")]),
            statuses,
            status => status.Cid,
            (status, count) => [$"{status.Cid}", status.Name, FormatSize(count), FormatCopies(count), Summarize(GetHolders(status, count))],
            emptyText,
            cancellationToken);

    /// <summary>Shows all options of one pin.</summary>
    public async Task WritePinAsync(Pin pin, CancellationToken cancellationToken)
    {
        var (count, options) = ((await CountAsync([pin.Cid], cancellationToken))[0], pin.Options);
        var (min, max) = options.Replication;
        var names = count?.Copies.DistinctBy(copy => copy.Peer).ToDictionary(copy => copy.Peer, copy => copy.PeerName) ?? [];
        var peers = (pin.Allocations ?? []).Select(peer => TextOutput.PeerLabel(names.GetValueOrDefault($"{peer}", ""), $"{peer}"));
        await output.PrintAsync(FormatFields(
        [
            .. GetFields(pin.Cid, options.Name, count),
            ("Wanted", options.Replication.IsAllPeers ? "a copy on every peer" : min == max ? $"{min}" : $"{min} to {max}"),
            ("Peers", string.Join(", ", peers.Order(StringComparer.Ordinal))),
            ("Type", pin.Type != PinType.Data ? pin.Type.ToText() : options.Mode == PinMode.Direct ? "direct (the root block only)" : ""),
            ("Added", FormatTime(pin.Timestamp)),
            ("Expires", FormatTime(GetExpiry(pin, count))),
            .. (options.Metadata ?? Metadata.Empty).Select(entry => ("Metadata", $"{entry.Key}={entry.Value}")),
        ]));
    }

    /// <summary>Returns the lines that follow a list of pins: why one has failed, and which earlier versions are kept for it.</summary>
    public static IEnumerable<string> ListNotes(Api.PinStatus status)
    {
        if (status.Error.Length > 0)
            yield return $"{status.Cid}: {status.Error}";
        foreach (var version in status.KeptVersions)
            yield return $"{status.Cid}: until it has its copies, you can still read the earlier version {version}";
    }

    /// <summary>Shows one pin with a row for each holder, and the errors in full below.</summary>
    public async Task WriteStatusAsync(GlobalPinInfo status, CancellationToken cancellationToken)
    {
        var count = (await CountAsync([status.Cid], cancellationToken))[0];
        var holders = GetHolders(status, count);
        var table = new Table(width, new("PEER"), new("STATUS"), new("SINCE"), new("ATTEMPTS") { IsOptional = true });
        var rows = holders.Select(holder =>
            (string[])[holder.Peer, holder.Status, HumanReadable.Age(holder.Since, _now), holder.Attempts > 1 ? $"{holder.Attempts}" : ""]);
        await output.PrintAsync($"{FormatFields(GetFields(status.Cid, status.Name, count))}\n{table.Format(rows)}");
        foreach (var failed in holders.Where(holder => holder.Error.Length > 0).GroupBy(holder => holder.Error, holder => holder.Peer))
        {
            var cause = TerminalText.Escape(PeerErrors.Describe(failed.Key));
            await output.PrintAsync($"\n{string.Join(", ", failed)}: {cause}\n");
        }

        foreach (var (peer, copy) in status.PeerMap ?? [])
        {
            if (DescribeRoute(copy.FetchRoute) is { } route)
                await output.PrintAsync($"\n{TextOutput.PeerLabel(copy.PeerName, $"{peer}")}: {route}\n");
        }
    }

    // The pins of the REST API have no expiry while users keep them.
    private static GoTime GetExpiry(Pin pin, Api.PinStatus? count) =>
        pin.Options.ExpireAt.IsZero && count?.ExpireTime is { } time ? GoTime.FromUnix(time.Seconds) : pin.Options.ExpireAt;

    private static string? DescribeRoute(string route) => route switch
    {
        "reconnect" => "The fetch stalled, so the peer reconnected the IPFS daemons.",
        "cluster" => "The fetch stalled, so blocks came over the cluster's connection. Run \"ipfs-cluster-service doctor\" there.",
        _ => null,
    };

    private static List<Holder> GetHolders(GlobalPinInfo status, Api.PinStatus? count)
    {
        var peers = status.PeerMap ?? [];
        var offline = (count?.Copies ?? []).Where(copy => copy.State == Api.PinCopyState.Unreachable).ToList();
        var holders = peers
            .Where(entry => entry.Value.Status != TrackerStatus.Remote && !offline.Exists(copy => copy.Peer == $"{entry.Key}"))
            .Select(entry => new Holder(
                TextOutput.PeerLabel(entry.Value.PeerName, $"{entry.Key}"),
                entry.Value.Status.ToText(),
                entry.Value.Timestamp,
                entry.Value.AttemptCount,
                entry.Value.Error));

        // The REST API drops a peer once its metrics have expired, although the copy that it lacks is what the user has to see.
        return
        [
            .. holders.Concat(offline.Select(copy => new Holder(TextOutput.PeerLabel(copy.PeerName, copy.Peer), "offline", default, 0, "")))
                .OrderBy(holder => holder.Peer, StringComparer.Ordinal),
        ];
    }

    private static string Summarize(List<Holder> holders) => holders.GroupBy(holder => holder.Status).ToList() switch
    {
        [] => "remote",
        [var all] when all.Key != "offline" => all.Key,
        var groups => string.Join("; ", groups.Where(group => group.Key != "pinned").Select(group =>
            $"{group.Key}: {(group.Count() > 3 ? $"{group.Count()} peers" : string.Join(", ", group.Select(holder => holder.Peer)))}")),
    };

    private static (string Label, string Value)[] GetFields(Cid cid, string name, Api.PinStatus? count) =>
    [
        ("CID", $"{cid}"),
        ("Name", name),
        ("Size", count?.SizeBytes > 0 ? FormatSize(count) : ""),
        ("Copies", count is null ? "" : count.Found ? $"{FormatCopies(count)} {count.Error}".TrimEnd() : "none; it is not pinned"),
    ];

    private static string FormatFields(IEnumerable<(string Label, string Value)> fields) => string.Concat(
        fields.Where(field => field.Value.Length > 0).Select(field => $"{field.Label,-10}{TerminalText.Escape(field.Value)}\n"));

    private static string FormatSize(Api.PinStatus? count) => count?.SizeBytes > 0 ? HumanReadable.Bytes((ulong)count.SizeBytes) : "-";

    private static string FormatCopies(Api.PinStatus? count) => count is not { Found: true } ? "-"
        : count.GoodCopies > count.NeededCopies ? $"{count.GoodCopies} (min {count.NeededCopies})"
        : $"{count.GoodCopies} of {count.NeededCopies}";

    private string FormatTime(GoTime time) => time.IsZero ? "" : $"{time.ToStoredPrecision()} ({HumanReadable.Age(time, _now)})";

    private async Task WriteAsync<T>(
        Table table,
        IAsyncEnumerable<T> items,
        Func<T, Cid> getCid,
        Func<T, Api.PinStatus?, string[]> toRow,
        string emptyText,
        CancellationToken cancellationToken)
    {
        await foreach (var page in items.Chunk(PageSize).WithCancellation(cancellationToken))
        {
            var counts = await CountAsync([.. page.Select(getCid)], cancellationToken);
            await output.PrintAsync(table.Format(page.Zip(counts, toRow)));
            foreach (var note in counts.OfType<Api.PinStatus>().SelectMany(ListNotes))
                await output.PrintAsync(TerminalText.Escape(note) + "\n");
            await output.FlushAsync(cancellationToken);
        }

        if (table.IsEmpty)
            await output.PrintAsync(emptyText + "\n");
    }

    /// <summary>Returns the count for each CID; null for each if the peer is too old to count.</summary>
    private async Task<Api.PinStatus?[]> CountAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        var request = new Api.BatchGetPinStatusesRequest { Cids = { cids.Select(cid => $"{cid}") } };
        var response = await context.CallIfSupportedAsync<Api.BatchGetPinStatusesResponse>(request, cancellationToken);
        Api.PinStatus?[] counts = [.. cids.Select((_, i) => response?.Statuses.ElementAtOrDefault(i))];
        await AddSizesAsync(cids, counts, cancellationToken);
        return counts;
    }

    /// <summary>
    /// Peers note no size for much of what is pinned on all of them, so it is read from the root block. That takes a request for each
    /// pin, and a long list must not wait for them all: the rows after <see cref="MaxSizeTime"/> go without.
    /// </summary>
    private async Task AddSizesAsync(Cid[] cids, Api.PinStatus?[] counts, CancellationToken cancellationToken)
    {
        if (_sizeTime >= MaxSizeTime)
            return;
        var started = context.Clock.GetTimestamp();
        using var timeout = new CancellationTokenSource(MaxSizeTime - _sizeTime, context.Clock);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var unknown = Enumerable.Range(0, cids.Length).Where(i => counts[i] is { GoodCopies: > 0, SizeBytes: 0 });
        try
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = MaxSizeRequests, CancellationToken = ended.Token };
            await Parallel.ForEachAsync(unknown, options, async (i, token) =>
            {
                var request = new Api.GetContentInfoRequest { Cid = $"{cids[i]}" };
                counts[i]!.SizeBytes = (await context.CallIfSupportedAsync<Api.ContentInfo>(request, token))?.DagSizeBytes ?? 0;
            });
        }
        catch (Exception error) when (error is ClusterApiException or OperationCanceledException)
        {
            // A size that the peer cannot tell in time is shown as unknown, and the list goes on.
            cancellationToken.ThrowIfCancellationRequested();
        }

        _sizeTime += context.Clock.GetElapsedTime(started);
    }

    private sealed record Holder(string Peer, string Status, GoTime Since, long Attempts, string Error);
}
