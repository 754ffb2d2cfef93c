using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Model;

namespace Cluster.Ctl.Output;

/// <summary>Formats the peers, and what they report, as tables for a terminal.</summary>
internal static class PeerTables
{
    private static readonly Table.Column[] PeerColumns =
    [
        new("PEER") { CanShorten = true }, new("STATE"), Number("COPIES"), Number("USED"), Number("FREE"),
        new("WORK") { IsOptional = true }, new("TAGS") { IsOptional = true, CanShorten = true }, new("ID") { IsOptional = true },
    ];

    public static bool IsOnline(Peer peer) => peer.State is PeerState.Present or PeerState.Legacy or PeerState.Lagging;

    public static string FormatPeers(IEnumerable<Peer> peers, GoTime now, int width, bool withIds = true) =>
        new Table(width, PeerColumns).Format(peers.Select(peer => (string[])
        [
            TextOutput.PeerLabel(peer.Name, peer.Id),
            FormatState(peer, now),
            peer.Counts is { } counts ? $"{counts.Copies}" : "-",
            FormatBytes(peer.Space?.UsedBytes),
            FormatBytes(peer.Space?.CapacityBytes - peer.Space?.UsedBytes),
            FormatWork(peer.Counts),
            FormatTags(peer),
            withIds ? peer.Id : "",
        ]));

    public static string FormatMetrics(IReadOnlyList<Metric> metrics, Func<string, string> getName, GoTime now, int width) =>
        metrics.Count == 0
            ? "No peer reports this metric. \"health metrics\" lists the names.\n"
            : new Table(width, new("PEER"), new("METRIC"), new("EXPIRES"), new("VALUE") { CanShorten = true }).Format(metrics
                .Select(metric => (string[])
                    [getName($"{metric.Peer}"), metric.Name, GetExpiry(metric, now), TextOutput.MetricValue(metric)])
                .OrderBy(row => row[0], StringComparer.Ordinal));

    public static string FormatAlerts(IReadOnlyList<Alert> alerts, Func<string, string> getName, GoTime now, int width) => alerts.Count == 0
        ? "No alerts.\n"
        : new Table(width, new("PEER"), new("METRIC"), new("EXPIRED")).Format(
            alerts.Select(alert => (string[])[getName($"{alert.Metric.Peer}"), alert.Metric.Name, GetExpiry(alert.Metric, now)]));

    /// <summary>Shows a garbage collection. The IPFS daemon reports no bytes, so the space freed is the drop in its size.</summary>
    public static string FormatCollection(GlobalRepoGc collected, IList<Peer> before, IList<Peer> after, int width)
    {
        var (rows, errors, total) = (new List<string[]>(), new List<string>(), 0L);
        foreach (var (id, result) in collected.PeerMap ?? [])
        {
            var name = TextOutput.PeerLabel(before.FirstOrDefault(peer => peer.Id == $"{id}")?.Name ?? result.PeerName, $"{id}");
            var (keys, used) = (result.Keys ?? [], GetUsed(after, $"{id}"));
            var removed = keys.Count(key => key.Error.Length == 0);
            var freed = removed == 0 ? 0 : GetUsed(before, $"{id}") - used;
            total += Math.Max(0, freed ?? 0);
            rows.Add([name, $"{removed}", FormatBytes(freed), FormatBytes(used)]);
            if (keys.Select(key => key.Error).Prepend(result.Error).FirstOrDefault(error => error.Length > 0) is { } failure)
                errors.Add(TerminalText.Escape($"{name} failed: {PeerErrors.Describe(failure)}") + "\n");
        }

        var table = new Table(width, new("PEER"), Number("BLOCKS"), Number("FREED"), Number("USED"));
        return $"{table.Format(rows.OrderBy(row => row[0], StringComparer.Ordinal))}\n{string.Concat(errors)}Freed {FormatBytes(total)}.\n";

        static long? GetUsed(IList<Peer> peers, string id) =>
            peers.FirstOrDefault(peer => peer.Id == id && IsOnline(peer))?.Space?.UsedBytes;
    }

    private static Table.Column Number(string title) => new(title) { IsNumber = true };

    private static string FormatBytes(long? bytes) => bytes is { } known ? HumanReadable.Bytes((ulong)Math.Max(0, known)) : "-";

    private static string GetExpiry(Metric metric, GoTime now) => HumanReadable.Age(GoTime.FromUnixNanoseconds(metric.Expire), now);

    private static string FormatState(Peer peer, GoTime now)
    {
        var seen = peer.LastSeenTime is { } time ? $", seen {HumanReadable.Age(GoTime.FromUnix(time.Seconds), now)}" : "";
        var state = peer.State switch
        {
            PeerState.Present => "online",
            PeerState.Legacy => "online, older version",
            PeerState.Lagging => "catching up",
            PeerState.Rejecting => "does not trust this peer",
            PeerState.IpfsDown => "IPFS daemon down",
            PeerState.Unreachable => "offline" + seen,
            _ => "unknown",
        };

        // The other obstacles show in the state, the jobs or the free space.
        state += peer.Obstacle switch
        {
            PeerObstacle.MissingTag => ", lacks a tag of allocate_by",
            PeerObstacle.FailedSample => ", failed a sample",
            _ => "",
        };
        return state + (peer.Draining ? ", draining" : "") + (peer.MaintenanceEndTime is null ? "" : ", in maintenance");
    }

    /// <summary>Leaves out the tag that <c>init</c> gives to every peer.</summary>
    private static string FormatTags(Peer peer) => string.Join(
        ',', peer.Tags.Select(tag => $"{tag.Key}={tag.Value}").Where(tag => tag != "group=default").Order(StringComparer.Ordinal));

    private static string FormatWork(PeerCounts? counts)
    {
        (long Count, string Name)[] work = counts is null
            ? []
            : [(counts.Failed, "failed"), (counts.Pinning, "pinning"), (counts.Waiting, "queued"), (counts.Unpinning, "unpinning")];
        return string.Join(", ", work.Where(kind => kind.Count > 0).Select(kind => $"{kind.Count} {kind.Name}"));
    }
}
