namespace Cluster.Backup;

/// <summary>Chooses the backup for a restore that names none. Does no I/O.</summary>
public static class BackupChoice
{
    private const int MaxAlternatives = 10;

    /// <summary>Returns the cluster's newest backup that is not partial, and says what else the user may have meant.</summary>
    /// <param name="catalog">The backups.</param>
    /// <param name="cluster">The ID of the cluster that is restored into; null if it has none.</param>
    /// <param name="isFull">Whether everything is restored. A wrong choice is then hard to undo, so a doubtful one is refused.</param>
    /// <param name="warn">Receives the alternatives.</param>
    /// <exception cref="BackupException">The user has to choose.</exception>
    public static StoredBackup Choose(Catalog catalog, string? cluster, bool isFull, Action<string> warn)
    {
        var lines = catalog.Backups.ToLookup(static backup => backup.Cluster);
        var isOwn = cluster is not null && lines.Contains(cluster);
        var newest = catalog.Find(null);
        var line = lines[isOwn ? cluster! : newest.Cluster].ToList();
        var chosen = GetLatest(line);
        var foreign = lines.Where(other => other.Key != chosen.Cluster).Select(GetLatest).ToList();
        var larger = catalog.Backups.Where(backup => chosen.Manifest.IsMuchSmallerThan(backup.Manifest)).Reverse()
            .DistinctBy(static backup => backup.Cluster).ToList();
        var complete = line.Where(static backup => backup.Manifest.IsComplete).TakeLast(1);
        var others = larger.Concat(foreign).Concat(complete).Append(line[^1]).Except([chosen]).Take(MaxAlternatives).ToList();
        others.ForEach(other => warn($"the location also has {Describe(other)}. Choose it with --id."));

        if (isFull && larger.Exists(other => other.Cluster != chosen.Cluster || chosen.Manifest.Saved == 0))
            throw new BackupException($"{Describe(chosen)} is much smaller than another. Nothing was restored. Choose one with --id");
        if (isFull && !isOwn && foreign.Exists(static other => other.Manifest.Saved > 0))
        {
            throw new BackupException(
                $"several clusters use this location, and the newest is {Describe(chosen)}. Nothing was restored. Choose one with --id");
        }

        if (others.Count > 0 || (cluster is not null && !isOwn))
            warn($"using {Describe(chosen)}{(cluster is null || isOwn ? "" : $", while this is the cluster {cluster}")}.");
        return chosen;
    }

    private static StoredBackup GetLatest(IEnumerable<StoredBackup> line) =>
        line.LastOrDefault(static backup => !backup.Manifest.Partial) ?? line.Last();

    private static string Describe(StoredBackup backup) =>
        $"the {(backup.Manifest.Partial ? "partial " : backup.Manifest.IsComplete ? "" : "incomplete ")}backup {backup.Id} "
        + $"(cluster {backup.Cluster}, {backup.Manifest.Saved} {(backup.Manifest.Saved == 1 ? "pin" : "pins")})";
}
