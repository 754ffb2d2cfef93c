using Cluster.Model;
using Ipld;
using static Cluster.Pinset.SystemRecords.SystemRecordCodec;

namespace Cluster.Pinset.SystemRecords;

/// <summary>A place where a cluster has been backed up.</summary>
/// <param name="Name">The path or URL.</param>
/// <param name="BackupId">The backup that the cluster expects to find there.</param>
/// <param name="MissedAt">The time at which a run last failed to find that backup; null if all is well.</param>
public sealed record RememberedLocation(string Name, string BackupId, DateTimeOffset? MissedAt);

/// <summary>The one system record with a cluster's ID for backups and its latest locations.</summary>
/// <remarks>It is stored as a <see cref="BackupRecord"/> is, but apart from it, because older releases overwrite that one whole.</remarks>
public sealed record BackupHistoryRecord(string ClusterId, IReadOnlyList<RememberedLocation> Locations)
{
    private const int MaxLocations = 16;

    private static readonly Cid RecordCid = Cid.FromBytes([.. ClusterJob.CidPrefix, .. "the backups' line"u8]);

    /// <summary>A location that is no longer used must not cause a warning forever.</summary>
    private static readonly TimeSpan WarningTtl = TimeSpan.FromDays(7);

    public static BackupHistoryRecord Empty { get; } = new(string.Empty, []);

    /// <summary>Returns null for any other pin.</summary>
    public static BackupHistoryRecord? FromPin(Pin pin)
    {
        var locations = Enumerable.Range(0, MaxLocations)
            .Select(i => new RememberedLocation(ReadText(pin, $"location{i}"), ReadText(pin, $"backup{i}"), ReadTime(pin, $"missed{i}")))
            .Where(static location => location.Name.Length > 0);
        return pin.Cid == RecordCid ? new(ReadText(pin, "cluster"), [.. locations]) : null;
    }

    public BackupHistoryRecord Remember(RememberedLocation location) =>
        this with { Locations = [location, .. Locations.Where(other => other.Name != location.Name).Take(MaxLocations - 1)] };

    /// <summary>Counts the locations that have lost their backups, unless the cluster has been backed up elsewhere for a week.</summary>
    public int CountMissing(DateTimeOffset lastBackup) => Locations.Count(location => lastBackup - location.MissedAt < WarningTtl);

    public Pin ToPin(GoTime now) => Create(RecordCid, "backup history", now, [("cluster", ClusterId), .. Locations.SelectMany(ListFields)]);

    private static IEnumerable<(string, IConvertible)> ListFields(RememberedLocation location, int i) =>
    [
        ($"location{i}", location.Name),
        ($"backup{i}", location.BackupId),
        ($"missed{i}", location.MissedAt?.ToUnixTimeMilliseconds() ?? -1),
    ];
}
