namespace Cluster.Backup;

/// <summary>One run of <c>backup create</c>.</summary>
/// <param name="Id">The name of the manifest.</param>
/// <param name="Manifest">Its content.</param>
/// <param name="Written">When the store received the manifest, by the store's clock.</param>
public sealed record StoredBackup(string Id, Manifest Manifest, DateTimeOffset Written)
{
    /// <summary>The name for the cluster of backups that name none, and that no cluster has continued.</summary>
    public const string UnknownCluster = "unknown";

    /// <summary>The ID of the cluster that it belongs to.</summary>
    public string Cluster { get; init; } = Manifest.Cluster ?? UnknownCluster;
}

/// <summary>The backups in a location.</summary>
/// <param name="Location">The location, for messages.</param>
/// <param name="Backups">The readable backups, oldest first.</param>
/// <param name="Errors">One message for each manifest that cannot be read.</param>
public sealed record Catalog(string Location, IReadOnlyList<StoredBackup> Backups, IReadOnlyList<string> Errors)
{
    /// <summary>Reads all manifests.</summary>
    /// <exception cref="BackupException">The location holds something other than backups.</exception>
    public static async Task<Catalog> ReadAsync(IBackupStore store, CancellationToken cancellationToken)
    {
        var (backups, errors) = (new List<StoredBackup>(), new List<string>());
        foreach (var file in await store.ListKindAsync(FileKind.Manifest, cancellationToken))
        {
            try
            {
                var bytes = file.Size <= Manifest.MaxSize ? new byte[file.Size] : throw new FormatException("it has more than 4 MiB");
                var hash = (await store.ReadHashedAsync(file.Name, bytes, cancellationToken)).Hash
                    ?? throw new FormatException("it cannot be decrypted");
                var manifest = Manifest.Parse(bytes, Manifest.GetVersion(store));
                var id = manifest.GetId(hash);
                if (FileNames.Manifest(id) != file.Name)
                    throw new FormatException("its content does not match its name");
                backups.Add(new(id, manifest, file.Modified));
            }
            catch (FormatException error)
            {
                errors.Add($"{file.Name} is damaged: {error.Message}. Replace it with a good copy, or delete it to give up that backup");
            }
            catch (NotSupportedException error)
            {
                errors.Add($"{file.Name} {error.Message}. Use a newer ipfs-cluster-ctl");
            }
            catch (FileNotFoundException)
            {
                // A concurrent prune has removed this backup.
            }
        }

        if (backups.Count + errors.Count == 0)
            await RejectForeignFilesAsync(store, cancellationToken);
        var heirs = backups.Where(static backup => backup.Manifest.Continues > 0).OrderBy(static heir => heir.Manifest.Continues).ToList();
        var ordered = backups.OrderBy(static backup => backup.Manifest.Number).ThenBy(static backup => backup.Manifest.Time);
        return new(store.Location, [.. ordered.Select(Assign)], errors);

        StoredBackup Assign(StoredBackup backup) =>
            backup.Manifest.Cluster is null && heirs.Find(heir => heir.Manifest.Continues >= backup.Manifest.Number) is { } owner
                ? backup with { Cluster = owner.Cluster }
                : backup;
    }

    /// <summary>Returns the backup with an ID, or the newest one for null.</summary>
    /// <exception cref="BackupException">There is no such backup, or an unreadable manifest may be the newest.</exception>
    public StoredBackup Find(string? id)
    {
        if (Backups.FirstOrDefault(backup => backup.Id == id) is { } found)
            return found;
        ThrowIfDamaged();
        ThrowIfEmpty();
        return id is null ? Backups[^1] : throw new BackupException($"{Location} has no backup \"{id}\". \"backup ls\" lists the IDs");
    }

    /// <summary>Returns whether this is still the location in which a cluster has stored a backup.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="id">The last backup that the cluster remembers here. A later one that it failed to note may have replaced it.</param>
    /// <param name="wasMissing">Whether it was missing before. Later backups then prove nothing, as they may be in the mount point.</param>
    public bool Continues(string cluster, string id, bool wasMissing) => Backups.Any(backup =>
        backup.Id == id || (!wasMissing && backup.Cluster == cluster && string.CompareOrdinal(backup.Id, id) > 0));

    public void ThrowIfDamaged()
    {
        if (Errors.Count > 0)
            throw new BackupException($"in {Location}, {Errors[0]}");
    }

    public void ThrowIfEmpty()
    {
        if (Backups.Count + Errors.Count == 0)
            throw new BackupException($"{Location} has no finished backup. Check the location, or run \"backup create\"");
    }

    // A first run that was interrupted leaves no manifest, but only files of the format.
    private static async Task RejectForeignFilesAsync(IBackupStore store, CancellationToken cancellationToken)
    {
        await foreach (var file in store.ListAsync(string.Empty, cancellationToken))
        {
            if (FileNames.Classify(file.Name) == FileKind.Foreign)
            {
                throw new BackupException(
                    $"{store.Location} holds no backup, but other files, such as {file.Name}. Give an empty location, or that of a backup");
            }
        }
    }
}
