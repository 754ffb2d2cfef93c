using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Google.Protobuf.WellKnownTypes;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Derives the status of backups and their problems for the overview.</summary>
internal static class BackupJudge
{
    public static BackupStatus ToStatus(V1.BackupFigures figures, DateTimeOffset now) => new()
    {
        Id = figures.Id,
        StartTime = figures.Started.ToDateTimeOffset().ToTimestamp(),
        UnsavedCount = figures.UnsavedPins,
        CompleteTime = IsMisdated(figures, now) ? null : figures.Completed?.ToDateTimeOffset().ToTimestamp(),
        WarnAfter = new Duration { Seconds = figures.WarnAfterSeconds },
        Partial = figures.Partial,
        MissingLocationCount = figures.MissingLocations,
    };

    public static IEnumerable<Problem> FindProblems(V1.BackupFigures figures, DateTimeOffset now)
    {
        var backup = ToStatus(figures, now);
        if (backup.WarnAfter.Seconds == 0)
            yield break;
        if (IsMisdated(figures, now))
        {
            const string Text = "The last complete backup is dated in the future, so its age is unknown. "
                + "Check the clocks of the peers, and create another backup.";
            yield return Create(ProblemType.BackupOverdue, 0, Text);
        }

        if (now - backup.CompleteTime?.ToDateTimeOffset() is { } age && age > backup.WarnAfter.ToTimeSpan())
        {
            var advice = "Check the job that runs \"ipfs-cluster-ctl backup create\".";
            yield return Create(ProblemType.BackupOverdue, 0, $"The last complete backup is {Describe(age)} old. {advice}");
        }

        if (backup.MissingLocationCount > 0)
        {
            yield return Create(
                ProblemType.BackupIncomplete,
                0,
                $"The earlier backups are missing from {Count(backup.MissingLocationCount, "backup location")}. Check that its disk is "
                + "mounted. If they are gone for good, run \"ipfs-cluster-ctl backup create --if-missing accept LOCATION\".");
        }

        if (backup.Partial)
        {
            var advice = "Create another one when they are back.";
            yield return Create(ProblemType.BackupIncomplete, 0, $"The last backup is partial, because other peers were down. {advice}");
        }

        if (backup.UnsavedCount is > 0 and var count)
        {
            var advice = $"\"ipfs-cluster-ctl backup ls --id {backup.Id} LOCATION\" lists {(count == 1 ? "it" : "them")}.";
            yield return Create(ProblemType.BackupIncomplete, count, $"The last backup could not save {Count(count, "pin")}. {advice}");
        }
    }

    private static bool IsMisdated(V1.BackupFigures figures, DateTimeOffset now) =>
        figures.Completed?.ToDateTimeOffset() - now > BackupLimits.MaxClockSkew;

    private static string Describe(TimeSpan age) => age.TotalDays >= 3 ? Count((long)age.TotalDays, "day")
        : age.TotalHours >= 1 ? Count((long)age.TotalHours, "hour")
        : Count((long)age.TotalMinutes, "minute");

    private static string Count(long count, string noun) => FormattableString.Invariant($"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    private static Problem Create(ProblemType type, long count, string message) =>
        new() { Type = type, Severity = Verdict.Warning, Count = count, Message = message };
}
