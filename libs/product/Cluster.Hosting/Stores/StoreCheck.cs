using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;

namespace Cluster.Hosting.Stores;

/// <summary>Compares the stores that a peer needs with its record, at the start and while it runs. Writes nothing. Thread-safe.</summary>
/// <param name="configuration">The settings, which say where the pinset is.</param>
/// <param name="repository">The repository of the peer's own Kubo; null if that is not needed.</param>
public sealed class StoreCheck(ClusterConfiguration configuration, string? repository = null)
{
    public const string Operation = "checking the stores";

    /// <summary>The time between two checks of a running peer.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly StoreRecordFile _file = new(configuration.Folder);
    private readonly StoreLocation _pinset = StoreLocation.FromPinset(configuration);
    private volatile StoreRecord _record = StoreRecord.Empty;

    /// <summary>Returns whether a peer records its pinset. A follower does not, because it only fetches it and ignores its keys.</summary>
    public static bool CoversPinset(ClusterConfiguration configuration) =>
        configuration is not { Consensus: "crdt", Cluster.FollowerMode: true };

    /// <exception cref="StartupException">A store is missing or is another one, or the record is unreadable.</exception>
    public void Require()
    {
        if (FindFault() is { } fault)
            throw new StartupException(Operation, $"{fault.Description}. {fault.Cure}");
    }

    /// <summary>Returns the stores that are missing or are other ones, with both cures; null if the peer may run.</summary>
    /// <exception cref="StartupException">The record is unreadable.</exception>
    public Finding? FindFault()
    {
        // The pinset is the last store that a start records. From then on the record is kept in memory, because its disk may vanish too.
        if (_record.Stores.GetValueOrDefault(_pinset.Name) is null or { IsReplaced: true } && _file.Read() is { Stores.Count: > 0 } read)
            _record = read;
        var record = _record;
        List<(string Path, string Text)> faults = [];
        foreach (var store in Locate(record))
        {
            if (!record.Stores.TryGetValue(store.Name, out var entry) || Describe(store, entry) is not { } text)
                continue;
            var path = _file.GetPath(entry);
            if (!faults.Exists(outer => StoreLocation.IsWithin(path, outer.Path)))
                faults.Add((path, path == store.Folder ? text : $"{text} (it was last in {path})"));
        }

        return faults.Count == 0 ? null : Findings.Create(
            "stores",
            string.Join(", and ", faults.Select(static fault => fault.Text)),
            "Mount the disk and start the peer again. If the data is gone for good, or you have exchanged it, declare it replaced: "
            + _file.FormatCommand(["stores", "replace", .. faults.Select(static fault => fault.Path)]));
    }

    private static string? Describe(StoreLocation store, StoreEntry entry)
    {
        try
        {
            return StoreRule.Judge(entry, store.Inspect()) switch
            {
                StoreVerdict.Missing => $"{store.Title} is missing from {store.Folder}",
                StoreVerdict.Other => $"{store.Title} in {store.Folder} is not the one that this peer has used",
                _ => null,
            };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"{store.Title} in {store.Folder} cannot be read ({error.Message.TrimEnd('.')})";
        }
    }

    private IEnumerable<StoreLocation> Locate(StoreRecord record)
    {
        if (CoversPinset(configuration))
            yield return LocatePinset(record);
        if (repository is null)
            yield break;
        const string Prefix = StoreLocation.RepositoryName + "/";
        yield return StoreLocation.FromRepository(repository);
        foreach (var name in record.Stores.Keys.Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)))
            yield return StoreLocation.FromDatastore(repository, name[Prefix.Length..]);
    }

    /// <summary>
    /// While the configured folder is empty, <see cref="DatabaseFolder"/> falls back on a database in the configuration directory. If the
    /// peer has used the configured folder before, that database is an outdated copy with the same mark, and must not be accepted.
    /// </summary>
    private StoreLocation LocatePinset(StoreRecord record) =>
        _pinset.Name == StoreLocation.CrdtName && record.Stores.TryGetValue(_pinset.Name, out var entry)
        && DatabaseFolder.GetConfigured(configuration) is { } folder && _file.GetPath(entry) == Path.Combine(folder, _pinset.Name)
            ? _pinset with { Folder = _file.GetPath(entry) }
            : _pinset;
}
