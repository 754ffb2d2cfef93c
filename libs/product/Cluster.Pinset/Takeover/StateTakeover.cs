using System.Text;
using Cluster.Migration;
using Cluster.Model.Configuration;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;
using DurableFiles;

namespace Cluster.Pinset.Takeover;

/// <summary>
/// Takes over the pinset of a peer that ran v1.1.6, once: if there is data of v1.1.6 and no used database of this program. The old data is only read. The new
/// database is written in a folder beside its place and renamed when it is complete, so that an interrupted takeover is repeated. If v1.1.6 was used again since,
/// its changes are added.
/// </summary>
public static class StateTakeover
{
    /// <summary>Takes over the pinset if necessary. Call it before the database is opened.</summary>
    /// <param name="databaseFolder">Where the database of this program is, or will be.</param>
    /// <param name="configuration">The configuration, which names the old data.</param>
    /// <param name="options">What to do if that is not possible.</param>
    /// <param name="cancellationToken">Cancels the takeover; it is repeated next time.</param>
    /// <returns>What was done; null if there was nothing to do.</returns>
    /// <exception cref="TakeoverException">The pinset cannot be taken over.</exception>
    /// <exception cref="StorageException">The new database cannot be written.</exception>
    public static TakeoverReport? Run(string databaseFolder, ClusterConfiguration configuration, TakeoverOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(databaseFolder);
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(options);
        if (FindData(configuration) is not { } data)
            return null;
        if (Database.Exists(databaseFolder))
        {
            using var database = Database.Open(databaseFolder, new DatabaseOptions { Format = PinStore.Format });
            var existing = PinStore.Open(database);
            if (IsUsed(existing))
                return options.StartEmpty ? null : LaterChanges.Run(existing, data, configuration.Crdt.DatastoreNamespace, cancellationToken);
        }

        if (options.StartEmpty)
        {
            Write(databaseFolder, data, Clear, static _ => TakeoverRecord.Unused);
            return new TakeoverReport($"beginning with an empty pinset; the data of v1.1.6 in {data.Path} stays as it is and is not used", IsWarning: true);
        }

        try
        {
            if (data.Kind != ExpectedKind(configuration))
                throw new UnreadableDataException($"the configuration has {ExpectedKind(configuration)}, but there is only data of {data.Kind} in {data.Path}");
            var unreadable = new List<string>();
            var raft = data.Kind == "raft" ? RaftData.Read(data.Path) : null;
            var count = Write(databaseFolder, data, store => Copy(data, raft, store, configuration, unreadable, cancellationToken), DescribeCopy);
            if (raft is { Members: > 1 })
                return new TakeoverReport($"read {count} pins of v1.1.6 from {data.Path}. {raft.DescribePosition()}", IsWarning: true);
            var except = unreadable.Count == 0 ? "" : $", except for {unreadable.Count} entries that are not valid pins for v1.1.6 either, such as {unreadable[0]}";
            return new TakeoverReport($"took over {count} pins of v1.1.6 from {data.Path}, which stays as it is{except}", IsWarning: unreadable.Count > 0);
        }
        catch (UnreadableDataException e) when (options.JoinsCluster)
        {
            return new TakeoverReport(
                $"the data of v1.1.6 in {data.Path} cannot be taken over ({e.Message}); the pinset is fetched from the other peers of the cluster", IsWarning: true);
        }
        catch (UnreadableDataException e)
        {
            throw new TakeoverException(Advice(data, configuration.Folder, e.Message), e);
        }
    }

    /// <summary>Returns the folder of a peer with data of v1.1.6; null if there is none.</summary>
    public static string? FindFolder(ClusterConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return FindData(configuration)?.Path;
    }

    private static string ExpectedKind(ClusterConfiguration configuration) => configuration.Consensus == "raft" ? "raft" : configuration.Datastore;

    /// <summary>Finds the data of the configured kind or, because that is no reason to begin with an empty pinset, of another one.</summary>
    private static DataFolder? FindData(ClusterConfiguration configuration) =>
        new[] { new DataFolder(ExpectedKind(configuration), configuration.DataPath) }
            .Concat(DataFolder.Kinds.Select(kind => new DataFolder(kind, Path.Combine(configuration.Folder, kind))))
            .FirstOrDefault(static folder => folder.HasData);

    /// <summary>
    /// Whether a database has ever been used. One that has never had a pin was created by a version without the takeover, or by a peer that
    /// could not reach the cluster which it should have joined.
    /// </summary>
    private static bool IsUsed(PinStore store) =>
        store.Totals.Sequence > 0 || MerkleCrdt.Open(new CrdtStoreReader(store)) is { Heads.Count: > 0 } or { Missing.Count: > 0 };

    /// <summary>Removes all pins. Unlike in a new database, the changes are numbered from another number on, which marks it as used.</summary>
    private static void Clear(PinStore store)
    {
        using var replacement = store.BeginReplacement();
        replacement.Finish();
    }

    private static TakeoverRecord DescribeCopy(PinStore store) =>
        new(store.Totals.Epoch, IsFollowed: false, [.. MerkleCrdt.Open(new CrdtStoreReader(store)).Heads.Keys]);

    private static ulong Write(string databaseFolder, DataFolder data, Action<PinStore> fill, Func<PinStore, TakeoverRecord> describe)
    {
        var unfinished = Path.TrimEndingDirectorySeparator(databaseFolder) + ".unfinished";
        try
        {
            DeleteFolder(unfinished);
            ulong count;
            using (var database = Database.Open(unfinished, new DatabaseOptions { Format = PinStore.Format }))
            {
                var store = PinStore.Open(database);
                fill(store);
                LaterChanges.SetHandled(store, data, describe(store));
                database.Flush();
                count = store.Totals.Count;
            }

            DirectoryMark.Copy(databaseFolder, unfinished);
            DeleteFolder(databaseFolder);
            DirectorySync.Move(unfinished, databaseFolder);
            return count;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException(StorageErrorKind.IOError, $"cannot take over the data of v1.1.6: {e.Message}", e);
        }
        finally
        {
            DeleteFolder(unfinished);
        }
    }

    private static void Copy(
        DataFolder data, RaftData? raft, PinStore store, ClusterConfiguration configuration, List<string> unreadable, CancellationToken cancellationToken)
    {
        if (raft is not null)
        {
            using var replacement = store.BeginReplacement();
            foreach (var pin in raft.Pins)
                replacement.Add(pin);
            replacement.Finish();
            return;
        }

        using var reader = data.Open();
        var set = new CrdtData(reader, configuration.Crdt.DatastoreNamespace);
        if (set.IsEmpty && HasOtherNamespace(reader))
            throw new UnreadableDataException($"there is nothing in the namespace {configuration.Crdt.DatastoreNamespace}, but in another one; set crdt.datastore_namespace to it");
        ReplicaTakeover.Run(store, set, (key, error) => unreadable.Add($"{key}: {error}"), cancellationToken);
    }

    private static bool HasOtherNamespace(IDatastoreReader reader)
    {
        using var entries = reader.Scan("/"u8);
        while (entries.MoveNext())
        {
            if (entries.Key.EndsWith("/crdt_version"u8))
                return true;
        }

        return false;
    }

    private static void DeleteFolder(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
    }

    private static string Advice(DataFolder data, string configurationFolder, string reason)
    {
        var command = RecoveryAdvice.GetCommand(configurationFolder);
        return new StringBuilder()
            .Append($"{reason}. The peer does not start with an empty pinset instead. The data in {data.Path} is unchanged. ")
            .Append("Either move the pinset, with v1.1.6 and then with this program:\n")
            .Append($"  {command} state export -f pins.json\n")
            .Append($"  {command} state import -f pins.json\n")
            .Append("or fetch it from another peer of the cluster:\n")
            .Append($"  {command} daemon --bootstrap <multiaddress of the peer>\n")
            .Append("or begin with an empty pinset:\n")
            .Append($"  {command} daemon --start-empty")
            .ToString();
    }
}
