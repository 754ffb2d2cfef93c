using System.Text;
using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model;

namespace Cluster.Ctl.Output;

/// <summary>Formats the verdict on the cluster for people.</summary>
internal static class OverviewOutput
{
    public static string Format(Overview overview, GoTime now, int width)
    {
        var text = new StringBuilder(GetVerdict(overview)).Append('\n');
        foreach (var problem in overview.Problems)
        {
            text.Append("  - ").Append(TerminalText.Escape(problem.Message)).Append('\n');
            foreach (var line in problem.Repairs.Select(FormatRepair).OfType<string>())
                text.Append("    ").Append(line).Append('\n');
        }

        text.Append("\nPins   ").Append(FormatPins(overview));
        text.Append("\nPeers  ").Append(overview.Peers.Count(PeerTables.IsOnline))
            .Append(" of ").Append(overview.Peers.Count).Append(" online");
        if (overview.Backup is { } backup)
            text.Append("\nBackup ").Append(FormatBackup(backup, overview, now));
        if (overview.ListIndex is { } index)
            text.Append("\nIndex  ").Append(index.Percent).Append(" % built; lists of the Pinning Service API wait for it");
        foreach (var job in overview.Jobs)
            text.Append("\nJob    ").Append(FormatJob(job, overview)).Append(FormatProgress(job.Progress, now));
        foreach (var note in overview.Notes)
            text.Append("\nNote   ").Append(TerminalText.Escape(note));
        text.Append("\n\n").Append(PeerTables.FormatPeers(overview.Peers, now, width, withIds: false));
        if (overview.Pins is { } pins && pins.Degraded + pins.Unavailable + pins.Unfetched > 0)
            text.Append("\n\"health copies --list\" shows the pins that lack copies.\n");
        return text.ToString();
    }

    private static string GetVerdict(Overview overview) => overview.Verdict switch
    {
        Verdict.Healthy when overview.Peers.Count == 1 =>
            "Healthy, but all content is on one machine. \"ipfs-cluster-service invite\" adds another.",
        Verdict.Healthy => "Healthy: there are no problems.",
        Verdict.Warning => "Warning: something needs attention.",
        Verdict.Critical when overview.Problems.Any(static problem => problem.Type == ProblemType.NoMajority) =>
            "Critical: changes are refused, because the majority is lost.",
        Verdict.Critical => "Critical: content or a peer cannot be reached.",
        _ when overview.Follower => "Unknown: a follower cannot count the copies of the other peers.",
        _ => "Unknown: the copies are still being counted. Try again in a moment.",
    };

    /// <summary>Returns null for the states that another problem reports already.</summary>
    private static string? FormatRepair(RepairStatus repair)
    {
        var (pins, end) = (HumanReadable.Count(repair.Pins, "pin"), GoTime.FromUnix(repair.WaitEndTime?.Seconds ?? 0));
        return repair.State switch
        {
            RepairState.NoSource => $"The repair of {pins} waits for a holder to return, because no peer that responds has a copy.",
            RepairState.NoPeer => $"The repair of {pins} waits for it to return, because no other peer may take a further copy.",
            RepairState.NoRoom => $"The repair of {pins} waits, because the other peers have too little free capacity.",
            RepairState.Off => $"Automatic repair is off on this peer. \"ipfs-cluster-ctl repair\" makes new copies of {pins}.",
            RepairState.Maintenance => $"The repair of {pins} waits for the end of the maintenance, at {end}.",
            RepairState.Delayed => $"The repair of {pins} waits for it to return until {end}. \"ipfs-cluster-ctl repair\" starts it now.",
            RepairState.Queued => $"The repair of {pins} is queued.",
            RepairState.Copying => $"Other peers are fetching new copies of {pins}.",
            RepairState.Unneeded => "Its pins have enough copies on other peers.",
            _ => null,
        };
    }

    private static string FormatPins(Overview overview)
    {
        (long Count, string Name)[] states = overview.Pins is not { } pins ? [] :
        [
            (pins.Healthy, "healthy"), (pins.Misplaced, "misplaced"), (pins.Pending, "pending"), (pins.Degraded, "degraded"),
            (pins.Unavailable, "unavailable"), (pins.Unfetched, "unfetched"),
        ];
        var counts = string.Join(", ", states.Where(state => state.Count > 0).Select(state => $"{state.Count} {state.Name}"));
        var lastCopies = overview.Pins is { LastCopy: > 0 and var last } ? $" ({last} down to one copy)" : "";
        return counts.Length > 0 ? counts + lastCopies : $"{overview.PinCount}";
    }

    private static string FormatBackup(BackupStatus backup, Overview overview, GoTime now)
    {
        if (backup.CompleteTime is { } time && time.Seconds - now.UnixSeconds <= BackupLimits.MaxClockSkew.TotalSeconds)
            return $"the last complete one began {HumanReadable.Age(GoTime.FromUnix(Math.Min(time.Seconds, now.UnixSeconds)), now)}";

        // A peer leaves out a time that is in its future, but its clock may be ahead of the local one.
        var wasComplete = backup is { CompleteTime: not null } or { UnsavedCount: 0, Partial: false }
            || overview.Problems.Any(static problem => problem.Type == ProblemType.BackupOverdue);
        return wasComplete ? "the last complete one is dated in the future, so its age is unknown" : "none has been complete yet";
    }

    private static string FormatJob(Job job, Overview overview)
    {
        var name = overview.Peers.FirstOrDefault(peer => peer.Id == job.Peer)?.Name ?? "";
        return (job.Automatic ? "automatic " : "") + job.Type.ToString().ToLowerInvariant()
            + (job.Peer.Length > 0 ? $" of {TextOutput.PeerLabel(name, job.Peer)}" : "");
    }

    private static string FormatProgress(JobProgress? progress, GoTime now)
    {
        if (progress is { Stage: MoveStage.Confirming or MoveStage.Releasing })
            return $": the copies of {HumanReadable.Count(progress.CopiedPins, "pin")} are made, and wait to be confirmed";
        if (progress is not { Settled: false, RemainingBytes: > 0 })
            return "";
        var left = $": {HumanReadable.Count(progress.RemainingPins, "pin")} ({HumanReadable.Bytes((ulong)progress.RemainingBytes)}) left";
        if (progress.StallTime is { } stall)
            return $"{left}, last progress {HumanReadable.Age(GoTime.FromUnix(stall.Seconds), now)}";
        var rate = progress.BytesPerSecond > 0 ? $" at {HumanReadable.Bytes((ulong)progress.BytesPerSecond)}/s" : "";
        return left + rate + (progress.TimeLeft is { } time
            ? $", done {HumanReadable.Age(GoTime.FromUnix(now.UnixSeconds + time.Seconds), now)}"
            : "; ask again for the rate");
    }
}
