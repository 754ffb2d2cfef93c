using Cluster.Model;

namespace Cluster.Backup;

/// <summary>Decides which backups a prune keeps. A backup stays if any rule keeps it, and each cluster counts alone. Does no I/O.</summary>
public sealed record RetentionPolicy
{
    /// <summary>The number of the newest backups.</summary>
    public int Last { get; init; }

    /// <summary>The number of days whose newest backup stays. Only days with a backup count, as in restic.</summary>
    public int Daily { get; init; }

    public int Weekly { get; init; }

    public int Monthly { get; init; }

    /// <summary>The only cluster to which the rules apply; null for each.</summary>
    public string? Cluster { get; init; }

    /// <summary>A cluster whose backups are all removed; null for none.</summary>
    public string? RemovedCluster { get; init; }

    /// <summary>Whether a much smaller backup, or one with failed pins, may displace the last good one.</summary>
    public bool Force { get; init; }

    /// <summary>Whether any number is given. Without one, all backups stay.</summary>
    public bool HasRules => Last > 0 || Daily > 0 || Weekly > 0 || Monthly > 0;

    /// <summary>Divides the backups, and keeps their order.</summary>
    /// <exception cref="BackupException">The location is damaged or empty, or too much would be removed.</exception>
    internal (StoredBackup[] Kept, StoredBackup[] Old) Choose(Catalog catalog, TimeZoneInfo zone)
    {
        catalog.Find(null);
        var clusters = catalog.Backups.ToLookup(static backup => backup.Cluster);
        if (Array.Find([Cluster, RemovedCluster], name => name is not null && !clusters.Contains(name)) is { } unknown)
            throw new BackupException($"{catalog.Location} has no backup of the cluster \"{unknown}\". \"backup ls\" lists the clusters");
        var kept = clusters.Where(line => line.Key != RemovedCluster)
            .SelectMany(line => HasRules && line.Key == (Cluster ?? line.Key) ? Keep([.. line.Reverse()], zone) : line.AsEnumerable())
            .ToHashSet();
        return kept.Count > 0
            ? ([.. catalog.Backups.Where(kept.Contains)], [.. catalog.Backups.Except(kept)])
            : throw new BackupException($"no backup would stay in {catalog.Location}. If you mean that, delete the location yourself");
    }

    private HashSet<StoredBackup> Keep(StoredBackup[] newestFirst, TimeZoneInfo zone)
    {
        // Partial backups take no place from the others. Those with failed pins do, or one lost pin would end all pruning.
        var whole = Array.FindAll(newestFirst, static backup => !backup.Manifest.Partial);
        HashSet<StoredBackup> kept = [.. Apply(whole, zone), .. Apply(newestFirst, zone)];
        if (Force)
            return kept;
        kept.UnionWith(whole.Where(static backup => backup.Manifest.IsComplete).Take(1));

        // A cluster that has lost its pinset goes on making backups, and they must not push out the good ones.
        var newest = whole.FirstOrDefault(newestFirst[0]).Manifest;
        if (Array.Find(newestFirst, backup => !kept.Contains(backup) && newest.IsMuchSmallerThan(backup.Manifest)) is { } larger)
        {
            throw new BackupException(
                $"the newest backup has saved {newest.Saved} pins, less than half of the {larger.Manifest.Saved} in {larger.Id}. "
                + "Nothing was removed. If the pins were meant to go, add --force");
        }

        return kept;
    }

    private IEnumerable<StoredBackup> Apply(StoredBackup[] newestFirst, TimeZoneInfo zone) => newestFirst.Take(Last)
        .Concat(new CalendarRules(Daily, Weekly, Monthly).Keep(newestFirst, static backup => backup.Manifest.Time, zone));
}
