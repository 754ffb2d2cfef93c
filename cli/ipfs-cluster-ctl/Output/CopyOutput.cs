using System.Globalization;
using System.Text.Json;
using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model;

namespace Cluster.Ctl.Output;

/// <summary>Formats counted copies for people.</summary>
internal static class CopyOutput
{
    public static string FormatSummary(CountCopiesResponse summary) => $"""
        healthy     {summary.Pins.Healthy,9}
        misplaced   {summary.Pins.Misplaced,9}
        degraded    {summary.Pins.Degraded,9}
        unavailable {summary.Pins.Unavailable,9}
        pending     {summary.Pins.Pending,9}
        {FormatUnfetched(summary.Pins)}{FormatLastCopies(summary.Pins)}{FormatRules(summary.Pins)}{FormatVolunteers(summary.Volunteers)}
        Copies by peer:
        {Sort(summary.Peers.Select(FormatPeer))}
        """;

    /// <summary>Confirms a stop, or names the peers whose copies could not be counted.</summary>
    public static string FormatStop(CheckStopResponse summary) => summary.Ok
        ? "ok to stop: no pin loses its last good copy\n"
        : Sort(summary.Peers.Where(peer => peer.Error.Length > 0).Select(FormatPeer));

    /// <summary>Says why the other copies do not count, for the most frequent reasons, and what to do.</summary>
    public static string FormatAdvice(CheckStopResponse summary)
    {
        const int MaxReasons = 3;
        var reasons = summary.Obstacles.Where(obstacle => obstacle.Peer is not null).Take(MaxReasons).Select(FormatObstacle);
        var needsDrain = summary.Obstacles.Count == 0
            || summary.Obstacles.Any(obstacle => obstacle.Reason is not (StopReason.Maintenance or StopReason.Fetching));
        return TerminalText.Escape(string.Concat(reasons)) + "--list shows which"
            + (needsDrain ? ", and \"peers drain\" moves them" : ". Repeat the command when that is over");
    }

    public static string FormatPin(CountedPin pin) =>
        Join(pin.Cid, pin.Name, FormatState(pin.Health, string.Empty), FormatCount(pin.Good, pin.Needed), pin.Rule)
        + Sort(pin.Copies.Select(FormatCopy))
        + (pin.LacksSecondCopy ? "    It has no second copy on a trusted peer, because peers are missing.\n" : string.Empty)
        + string.Concat(pin.RuleProblems.Select(problem => "    " + Join(problem)));

    public static string FormatCount(int good, int needed) =>
        good > needed ? $"{good} copies (min {needed})" : $"{good} of {needed} copies";

    private static string FormatObstacle(StopObstacle obstacle)
    {
        var reason = obstacle.Reason switch
        {
            StopReason.Maintenance => $"is in maintenance until {GoTime.FromUnix(obstacle.MaintenanceEndTime?.Seconds ?? 0)}",
            StopReason.Fetching => "has not reported a whole copy yet",
            StopReason.Away => "does not respond",
            StopReason.Faulty => "has a failed or damaged copy",
            _ => "is untrusted, is giving its copy up or shares the IPFS daemon",
        };
        var name = obstacle.Peer.Name.Length > 0 ? obstacle.Peer.Name : obstacle.Peer.Id;
        return $"For {HumanReadable.Count(obstacle.Pins, "pin")} the other holder is {name}, which {reason}. ";
    }

    // Only a cluster with users can have such pins.
    private static string FormatUnfetched(PinHealthCounts pins) =>
        pins.Unfetched == 0 ? string.Empty : $"unfetched   {pins.Unfetched,9}\n";

    private static string FormatLastCopies(PinHealthCounts pins) =>
        pins.LastCopy == 0 ? string.Empty : $"\nPins that are down to one copy while peers are missing: {pins.LastCopy}\n";

    private static string FormatRules(PinHealthCounts pins) => pins.BreakingRule + pins.LimitedByRule == 0 ? string.Empty : $"""

        Pins with a copy that breaks their placement rule: {pins.BreakingRule}
        Pins whose placement rule admits too few peers: {pins.LimitedByRule}

        """;

    private static string FormatVolunteers(VolunteerCoverage? coverage) => coverage is null
        ? string.Empty
        : $"\nVolunteers: {coverage.Peers}. Pins that are on no volunteer: {coverage.UncoveredPins} of {coverage.Pins}, "
            + $"with {HumanReadable.Bytes((ulong)coverage.UncoveredBytes)} of {HumanReadable.Bytes((ulong)coverage.Bytes)}"
            + (coverage.PinsWithoutSize > 0 ? $" (pins of unknown size: {coverage.PinsWithoutSize})\n" : "\n");

    private static string FormatCopy(CountedCopy copy)
    {
        var size = copy.SizeBytes > 0 ? HumanReadable.Bytes((ulong)copy.SizeBytes) : string.Empty;
        var check = copy.CheckTime?.ToDateTime() is { } time
            ? string.Create(CultureInfo.InvariantCulture, $"{(copy.Verified ? "verified" : "last checked")} {time:yyyy-MM-dd HH:mm:ss} UTC")
            : string.Empty;
        return FormatPrefix(copy.Peer) + Join(FormatState(copy.Health, copy.Error), size, check);
    }

    private static string FormatPeer(PeerCopies peer)
    {
        (long Count, string Name)[] states =
        [
            (peer.Good, "good"), (peer.Retained, "retained"), (peer.Waiting, "waiting"), (peer.Failed, "failed"),
            (peer.Damaged, "damaged"), (peer.Absent, "absent"), (peer.Unknown, "unknown"),
        ];
        var counts = states.Where(state => state.Count > 0).Select(state => $"{state.Count} {state.Name}");
        var note = peer.State switch
        {
            PeerState.Present when peer.Follower => $"follower: {peer.Sampled} passed a sample",
            PeerState.Present => string.Empty,
            PeerState.Legacy => "unverified: its version, such as v1.1.6, neither scrubs nor retains copies",
            _ => FormatState(peer.State, peer.Error),
        };
        return FormatPrefix(peer.Peer) + Join(string.Join(", ", counts.DefaultIfEmpty("none")), note);
    }

    private static string FormatState(Enum state, string error) => JsonNamingPolicy.SnakeCaseUpper.ConvertName(state.ToString())
        + (error.Length > 0 ? ": " + ErrorWording.Simplify(error).ReplaceLineEndings(" ") : string.Empty);

    private static string FormatPrefix(PeerName peer) => $"    > {TerminalText.Escape(peer.Name.Length > 0 ? peer.Name : peer.Id),-20} : ";

    private static string Sort(IEnumerable<string> lines) => string.Concat(lines.Order(StringComparer.Ordinal));

    private static string Join(params string[] parts) =>
        TerminalText.Escape(string.Join(" | ", parts.Where(part => part.Length > 0))) + "\n";
}
