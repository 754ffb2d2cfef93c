using System.Collections.Immutable;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The records of all folders at one moment. Immutable.</summary>
public sealed record FolderCatalog
{
    public static FolderCatalog Empty { get; } = new();

    /// <summary>The folders that have a version, ordered by owner and name.</summary>
    public ImmutableSortedDictionary<FolderKey, FolderHistory> Histories { get; private init; } =
        ImmutableSortedDictionary.Create<FolderKey, FolderHistory>(FolderKey.Order);

    /// <summary>The limits of the folders that have any.</summary>
    public ImmutableSortedDictionary<FolderKey, FolderLimits> Limits { get; private init; } =
        ImmutableSortedDictionary.Create<FolderKey, FolderLimits>(FolderKey.Order);

    /// <summary>A task that completes when a newer catalog exists.</summary>
    public Task WhenReplaced { get; internal init; } = Task.CompletedTask;

    private ImmutableDictionary<(string Owner, Cid Cid), ImmutableDictionary<Cid, FolderVersion>> Keepers { get; init; } = [];

    public FolderHistory? Find(FolderKey key) => Histories.GetValueOrDefault(key);

    /// <summary>Lists the versions in all folders of an owner that have a CID and were not dropped.</summary>
    public IEnumerable<FolderVersion> ListKeepers(string owner, Cid cid) => Keepers.GetValueOrDefault((owner, cid))?.Values ?? [];

    /// <summary>Lists the CIDs of all records of an owner.</summary>
    public IEnumerable<Cid> ListRecords(string owner) => Histories.Values.Where(history => history.Key.Owner == owner)
        .SelectMany(static history => history.Versions, static (_, version) => version.RecordCid)
        .Concat(Limits.Values.Where(limits => limits.Folder.Owner == owner).Select(static limits => limits.RecordCid));

    /// <summary>Returns the catalog with a version that it lacks.</summary>
    public FolderCatalog With(FolderVersion version)
    {
        var key = (version.Folder.Owner, version.Cid);
        return this with
        {
            Histories = Histories.SetItem(version.Folder, (Find(version.Folder) ?? new(version.Folder)).With(version)),
            Keepers = version.IsDropped
                ? Keepers
                : Keepers.SetItem(key, (Keepers.GetValueOrDefault(key) ?? []).Add(version.RecordCid, version)),
        };
    }

    internal FolderCatalog Without(FolderVersion version)
    {
        var (key, history) = ((version.Folder.Owner, version.Cid), Histories[version.Folder].Without(version));
        var others = (Keepers.GetValueOrDefault(key) ?? []).Remove(version.RecordCid);
        return this with
        {
            Histories = history.Versions.IsEmpty ? Histories.Remove(version.Folder) : Histories.SetItem(version.Folder, history),
            Keepers = others.IsEmpty ? Keepers.Remove(key) : Keepers.SetItem(key, others),
        };
    }

    internal FolderCatalog With(FolderLimits limits) =>
        this with { Limits = limits.IsSet ? Limits.SetItem(limits.Folder, limits) : Limits.Remove(limits.Folder) };
}
