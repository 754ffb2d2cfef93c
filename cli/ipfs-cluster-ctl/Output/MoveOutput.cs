using System.Globalization;
using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Model;

namespace Cluster.Ctl.Output;

/// <summary>Formats jobs and the reports of moves as text.</summary>
internal static class MoveOutput
{
    public static long CountPins(MoveReport report) => GetStages(report).Sum(stage => stage.Count);

    public static string FormatJobs(ListJobsResponse list, Func<string, string> getName) => string.Concat(list.Jobs
        .Select(job => Name(job.Type)
            + (job.Peer.Length > 0 ? $" of {getName(job.Peer)}" : string.Empty)
            + (job.EndTime is { } end ? $" until {GoTime.FromUnix(end.Seconds, 0)}\n" : "\n"))
        .DefaultIfEmpty("no jobs in force\n"));

    /// <summary>Returns the blocked pins or all listed ones, the shares of the peers, and a line of sums.</summary>
    public static string FormatReport(MoveReport report, Func<string, string> getName, bool listsAll)
    {
        var pins = report.Pins.Where(pin => listsAll || pin.Stage == MoveStage.Blocked).ToList();
        var lines = pins.ConvertAll(pin => $"{pin.Cid}  {Name(pin.Stage)}  "
            + (pin.Obstacle.Length > 0 ? pin.Obstacle : $"{Join(pin.SourcePeers)} -> {Join(pin.TargetPeers)}"));
        var unlisted = (listsAll ? CountPins(report) : report.Blocked) - pins.Count;
        if (unlisted > 0)
            lines.Add($"and {unlisted} more");
        lines.AddRange(report.Peers.Select(peer =>
            $"{getName(peer.Peer)}: {Share(peer, peer.UsedBytes)} -> {Share(peer, peer.PlannedBytes)} of {Bytes(peer.CapacityBytes)}"));
        var counts = string.Join(", ", GetStages(report).Where(stage => stage.Count > 0).Select(stage => $"{stage.Count} {stage.Name}"));
        lines.Add(counts.Length == 0 ? "nothing left to move" : $"pins: {counts}; {Bytes(report.RemainingBytes)} to fetch");
        return string.Join('\n', lines.Select(TerminalText.Escape)) + "\n";

        string Join(IEnumerable<string> peers) => string.Join(',', peers.Select(getName).DefaultIfEmpty("none"));
    }

    /// <summary>Returns what an unfinished job waits for, with the peers and the first obstacle that the report names.</summary>
    public static string FormatWait(MoveReport report, Func<string, string> getName)
    {
        (long Count, string Subject)[] waits =
        [
            (report.Queued, "the start of a move"),
            (report.Fetching, $"{Join(MoveStage.Fetching)} to fetch the content"),
            (report.Confirming, $"{Join(MoveStage.Confirming)} to verify and confirm the copies"),
            (report.Releasing, "the former holder to release its copy, or to report that it has none"),
        ];
        var lines = waits.Where(wait => wait.Count > 0).Select(wait => $"{Pins(wait.Count)} waiting for {wait.Subject}")
            .DefaultIfEmpty("waiting for a peer to report, or for the next pass over the pins").ToList();
        if (FindObstacle(MoveStage.Queued) is { } delay)
            lines.Insert(1, delay);
        if (FindObstacle(MoveStage.Fetching) is { } upload)
            lines.Add(upload);
        if (FindObstacle(MoveStage.Blocked) is { } obstacle)
            lines.Add($"{Pins(report.Blocked)} blocked: {obstacle}");
        return TerminalText.Escape(string.Join("; ", lines)) + "\n";

        // The peer names other peers by their IDs.
        string? FindObstacle(MoveStage stage) => report.Pins.FirstOrDefault(pin => pin.Stage == stage && pin.Obstacle.Length > 0) is { } pin
            ? string.Join(' ', pin.Obstacle.Split(' ').Select(getName))
            : null;

        string Join(MoveStage stage) => string.Join(
            ", ",
            report.Pins.Where(pin => pin.Stage == stage).SelectMany(pin => pin.TargetPeers).Distinct().Select(getName)
                .Order(StringComparer.Ordinal).DefaultIfEmpty("the other peers"));

        static string Pins(long count) => count == 1 ? "1 pin is" : $"{count} pins are";
    }

    private static (long Count, string Name)[] GetStages(MoveReport report) =>
    [
        (report.Queued, "queued"), (report.Fetching, "fetching"), (report.Confirming, "confirming"), (report.Releasing, "releasing"),
        (report.Blocked, "blocked"),
    ];

    private static string Name(Enum value) => value.ToString().ToLowerInvariant();

    private static string Bytes(long bytes) => HumanReadable.Bytes((ulong)Math.Max(0, bytes));

    private static string Share(PeerBalance peer, long bytes) =>
        ((double)bytes / Math.Max(1, peer.CapacityBytes)).ToString("0.0%", CultureInfo.InvariantCulture);
}
