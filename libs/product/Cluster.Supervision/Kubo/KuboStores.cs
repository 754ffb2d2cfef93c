using Cluster.Hosting;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using DurableFiles;

namespace Cluster.Supervision;

/// <summary>Records the repository of the peer's own Kubo and each of its datastores, because any of them may have its own disk.</summary>
internal sealed class KuboStores(ClusterConfiguration configuration, IReadOnlyDictionary<string, string> environment, Action<string> notify)
{
    private const string AsidePrefix = "replaced-";

    private readonly KuboRepository _repository = new(configuration);
    private readonly StoreRecordFile _file = new(configuration.Folder);

    /// <summary>The network of the last recorded repository; null if there was none.</summary>
    public string? LastNetwork => _file.Read().IpfsNetwork;

    /// <summary>Creates the datastores that were declared replaced and are empty.</summary>
    /// <exception cref="StartupException">Another datastore is empty. Kubo would create it without a word.</exception>
    public async Task RenewAsync(string binary, CancellationToken cancellationToken)
    {
        var (record, all) = (_file.Read(), ListDatastores());
        var empty = all.FindAll(static store => !store.HasData);
        if (empty.Find(store => record.Stores.GetValueOrDefault(store.Name) is not { IsReplaced: true }) is { } missing)
        {
            throw new StartupException(
                StoreCheck.Operation,
                $"{missing.Title} is missing from {missing.Folder}. Mount the disk and start the peer again. If the data is gone for good, "
                + $"move {_repository.Root} away, and --init creates a new repository");
        }

        if (empty.Count == 0)
            return;

        // Kubo keeps its pins apart from the blocks, and would go on listing the lost content as pinned.
        if (_repository.ReadConfiguration().Datastores.BlocksPath is { } path
            && empty.Contains(StoreLocation.FromDatastore(_repository.Root, path)))
        {
            foreach (var store in all.Except(empty))
                notify($"the blocks are gone, so Kubo's list of pins is moved to {PutAside(store.Folder)}");
        }

        // Kubo does not create the target of a link.
        foreach (var folder in empty.Select(static store => new DirectoryInfo(store.Folder)).Where(static each => each.LinkTarget != null))
            Directory.CreateDirectory(folder.ResolveLinkTarget(returnFinalTarget: true)!.FullName);
        await _repository.CreateDatastoresAsync(binary, cancellationToken);
    }

    /// <summary>Records the repository and its datastores.</summary>
    /// <param name="isCreated">Whether this start has created the repository.</param>
    public void Remember(bool isCreated)
    {
        var (record, root) = (_file.Read(), StoreLocation.FromRepository(_repository.Root));

        // Earlier releases kept no record, so the origin of their repository can only be told from its place and its settings.
        var isUpgrade = record.Stores.Count == 0 && KuboSetup.HasRun(configuration);
        var isOwn = isCreated
            || (isUpgrade && StoreLocation.IsWithin(root.Folder, _file.Folder) && new DirectoryInfo(root.Folder).LinkTarget is null)
            || (record.Stores.Count == 0 && _repository.ReadConfiguration().LooksInitialized);
        try
        {
            if (isUpgrade && EarlierCollections.HasDefault(configuration, environment.GetValueOrDefault(EarlierCollections.Variable)))
                _file.Update(static before => before with { CollectsByDefault = true });
            foreach (var store in ListDatastores().Where(static store => store.HasData).Prepend(root))
                _file.Remember(store, isAdopted: !isOwn);
            _file.Update(before => before with { IpfsNetwork = _repository.ReadNetwork() });
        }
        catch (IOException error) when (!isCreated && !record.Stores.ContainsKey(root.Name))
        {
            // A peer with a full disk must start after an upgrade, because only a running one can free space.
            notify($"could not record the IPFS repository in {_file.Location}; the next start tries again: {error.Message}");
        }
    }

    /// <summary>Moves the files of a datastore into a new directory inside it, because the datastore may be a mount point.</summary>
    private static string PutAside(string folder)
    {
        var files = VolumeEntries.ListData(folder)
            .Where(static file => File.Exists(file) && Path.GetFileName(file) != DirectoryMark.FileName).ToList();
        var aside = Directory.CreateDirectory(Path.Combine(folder, $"{AsidePrefix}{Guid.NewGuid():N}")).FullName;
        foreach (var file in files)
            File.Move(file, Path.Combine(aside, Path.GetFileName(file)));
        DirectorySync.Flush(aside);
        DirectorySync.Flush(folder);
        return aside;
    }

    private List<StoreLocation> ListDatastores() =>
        [.. _repository.ReadConfiguration().Datastores.Paths.Select(path => StoreLocation.FromDatastore(_repository.Root, path))];
}
