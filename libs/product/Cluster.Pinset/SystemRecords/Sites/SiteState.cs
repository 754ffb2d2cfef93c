using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// The sites of a pinset, in memory. A commit updates only the records that it touches, because there may be 100,000 versions.
/// <see cref="Current"/> is thread-safe, and the internal members are called with the store's write lock.
/// </summary>
public sealed class SiteState(PinStore store)
{
    private readonly Dictionary<Cid, Site> _sites = [];
    private readonly Dictionary<Cid, SiteVersion> _versions = [];
    private readonly Dictionary<Cid, HashSet<Cid>> _versionsByContent = [];

    /// <summary>The records that are no sites. One that this release cannot read still accounts for its request.</summary>
    private readonly HashSet<Cid> _records = [];

    private volatile SiteCatalog _current = SiteCatalog.Empty;
    private TaskCompletionSource? _replaced;

    public SiteCatalog Current => _current;

    internal bool HasVersionOf(Cid content) => _versions.Count > 0 && _versionsByContent.ContainsKey(content);

    internal void Load(IReadOnlyList<Pin> records)
    {
        _sites.Clear();
        _versions.Clear();
        _versionsByContent.Clear();
        _records.Clear();
        var catalog = ApplyRecords(SiteCatalog.Empty, records.Select(static record => KeyValuePair.Create(record.Cid, (Pin?)record)));
        using var snapshot = store.CreateSnapshot();
        Publish(snapshot.Requests.ListIdsOfSites().Aggregate(catalog, UpdateStray));
    }

    /// <summary>Takes over a commit that has been written.</summary>
    /// <param name="records">The changed records; null stands for a removal.</param>
    /// <param name="contents">The contents of versions that were pinned or unpinned.</param>
    /// <param name="requests">The changed requests of versions.</param>
    internal void Apply(IReadOnlyDictionary<Cid, Pin?> records, IEnumerable<Cid> contents, PinningRequestId[] requests)
    {
        var catalog = requests.Aggregate(ApplyRecords(_current, records), UpdateStray);
        var affected = contents.SelectMany(content => _versionsByContent.GetValueOrDefault(content) ?? [])
            .Concat(requests.Select(SiteRecordCodec.GetVersionCid));
        foreach (var record in affected)
        {
            if (_versions.TryGetValue(record, out var before) && WithFailure(before) is var after && after != before)
                catalog = catalog.With(_versions[record] = after);
        }

        if (!ReferenceEquals(catalog, _current))
            Publish(catalog);
    }

    private SiteCatalog ApplyRecords(SiteCatalog catalog, IEnumerable<KeyValuePair<Cid, Pin?>> records)
    {
        var hasSiteChanges = false;
        foreach (var (cid, record) in records)
        {
            if (SiteRecordCodec.IsSite(cid))
            {
                hasSiteChanges = true;
                _sites.Remove(cid);
                if (record is not null && SiteRecordCodec.ReadSite(record) is { } site)
                    _sites.Add(cid, site);
            }
            else
            {
                _ = record is null ? _records.Remove(cid) : _records.Add(cid);
                catalog = ApplyVersion(catalog, cid, record is null ? null : SiteRecordCodec.ReadVersion(record))
                    .WithDenial(cid, record is null ? null : SiteRecordCodec.ReadDenial(record));
            }
        }

        return hasSiteChanges ? catalog.WithSites(_sites.Values) : catalog;
    }

    private SiteCatalog ApplyVersion(SiteCatalog catalog, Cid record, SiteVersion? version)
    {
        if (_versions.Remove(record, out var old))
        {
            catalog = UpdateStray(catalog.Without(old), old.Id);
            if (_versionsByContent[old.Cid].Remove(record) && _versionsByContent[old.Cid].Count == 0)
                _versionsByContent.Remove(old.Cid);
        }

        if (version is null)
            return catalog;
        if (!_versionsByContent.TryGetValue(version.Cid, out var same))
            _versionsByContent[version.Cid] = same = [];
        same.Add(record);
        return UpdateStray(catalog, version.Id).With(_versions[record] = WithFailure(version));
    }

    private SiteCatalog UpdateStray(SiteCatalog catalog, PinningRequestId id)
    {
        var stray = _records.Contains(SiteRecordCodec.GetVersionCid(id)) ? null : InferVersion(id);
        var strays = stray is null ? catalog.Strays.Remove(id) : catalog.Strays.SetItem(id, stray);
        return strays == catalog.Strays ? catalog : catalog with { Strays = strays };
    }

    private SiteVersion? InferVersion(PinningRequestId id)
    {
        using var snapshot = store.CreateSnapshot();
        return snapshot.Requests.FindRequest(id) is { } request ? SiteRecordCodec.InferVersion(request) : null;
    }

    private SiteVersion WithFailure(SiteVersion version)
    {
        using var snapshot = store.CreateSnapshot();
        return version with
        {
            Failure = snapshot.Requests.FindRequest(version.Id) is { } request
                ? RequestStatus.GetFailure(request, snapshot.Find(version.Cid))
                : SiteVersion.RequestRemoved,
        };
    }

    private void Publish(SiteCatalog catalog)
    {
        var replaced = _replaced;
        _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _current = catalog with { WhenReplaced = _replaced.Task };
        replaced?.SetResult();
    }
}
