using Cluster.Model;
using Ipld;
using static Cluster.Pinset.SystemRecords.SystemRecordCodec;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The one system record that describes the last backup of a cluster.</summary>
/// <remarks>
/// It is stored among the jobs, because older releases keep such records out of their lists of pins. It lacks the field <c>since</c>, so
/// no release reads it as a job.
/// </remarks>
/// <param name="Id">The ID of the last backup.</param>
/// <param name="Started">The time at which it began.</param>
/// <param name="UnsavedPins">The pins that it could not save.</param>
/// <param name="Completed">The time at which the last complete backup began; null if none was complete.</param>
/// <param name="WarnAfter">The age of the last complete backup at which the overview warns; zero if it never does.</param>
public sealed record BackupRecord(string Id, DateTimeOffset Started, long UnsavedPins, DateTimeOffset? Completed, TimeSpan WarnAfter)
{
    private static readonly Cid RecordCid = Cid.FromBytes([.. ClusterJob.CidPrefix, .. "the latest backup"u8]);

    /// <summary>Whether the last backup may lack recent pins.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Returns null if the pin is no valid record of a backup.</summary>
    public static BackupRecord? FromPin(Pin pin) =>
        pin.Cid == RecordCid && ReadTime(pin, "started") is { } started && ReadNumber(pin, "unsaved") is { } unsaved
        && ReadNumber(pin, "warn", max: int.MaxValue) is { } seconds
            ? new(ReadText(pin, "id"), started, unsaved, ReadTime(pin, "completed"), TimeSpan.FromSeconds(seconds))
            {
                IsPartial = ReadNumber(pin, "partial") == 1,
            }
            : null;

    public Pin ToPin() => Create(
        RecordCid,
        "last backup",
        GoTime.FromUnix(Started.ToUnixTimeSeconds()),
        ("id", Id),
        ("started", Started.ToUnixTimeMilliseconds()),
        ("unsaved", UnsavedPins),
        ("partial", IsPartial ? 1 : 0),
        ("completed", Completed?.ToUnixTimeMilliseconds() ?? -1),
        ("warn", (long)WarnAfter.TotalSeconds));
}
