using Cluster.Model;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// The folders of a pinset, in memory. <see cref="Current"/> is thread-safe, and the internal members are called with the store's write
/// lock.
/// </summary>
public sealed class FolderState
{
    private readonly Dictionary<Cid, FolderVersion> _versions = [];
    private readonly Dictionary<Cid, FolderKey> _limited = [];
    private volatile FolderCatalog _current = FolderCatalog.Empty;
    private TaskCompletionSource? _replaced;

    public FolderCatalog Current => _current;

    internal void Load(IReadOnlyList<Pin> records)
    {
        _versions.Clear();
        _limited.Clear();
        Apply(FolderCatalog.Empty, records.Select(static record => KeyValuePair.Create(record.Cid, (Pin?)record)));
    }

    /// <summary>Takes over the records of a commit that has been written. Null stands for a removal.</summary>
    internal void Apply(IEnumerable<KeyValuePair<Cid, Pin?>> records) => Apply(_current, records);

    private void Apply(FolderCatalog catalog, IEnumerable<KeyValuePair<Cid, Pin?>> records)
    {
        foreach (var (cid, record) in records)
        {
            if (_versions.Remove(cid, out var old))
                catalog = catalog.Without(old);
            if (_limited.Remove(cid, out var folder))
                catalog = catalog.With(new FolderLimits(folder));
            if (record is not null && FolderRecordCodec.ReadVersion(record) is { } version)
                catalog = catalog.With(_versions[cid] = version);
            else if (record is not null && FolderRecordCodec.ReadLimits(record) is { } limits)
                (catalog, _limited[cid]) = (catalog.With(limits), limits.Folder);
        }

        var replaced = _replaced;
        _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _current = catalog with { WhenReplaced = _replaced.Task };
        replaced?.SetResult();
    }
}
