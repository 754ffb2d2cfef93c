using System.Collections.Immutable;
using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The sites, their versions and the denials at one moment. Immutable.</summary>
public sealed record SiteCatalog
{
    /// <summary>Puts the highest number first. The ID breaks ties, so that all peers serve the same version.</summary>
    private static readonly Comparer<SiteVersion> NewestFirst =
        Comparer<SiteVersion>.Create(static (a, b) => (b.Number, b.Id.High, b.Id.Low).CompareTo((a.Number, a.Id.High, a.Id.Low)));

    private Dictionary<Guid, Site> _byId = [];
    private Dictionary<string, Site> _byName = [];
    private Dictionary<string, Site> _byHost = [];

    public static SiteCatalog Empty { get; } = new();

    /// <summary>All sites, the oldest first.</summary>
    public IReadOnlyList<Site> Sites { get; private init; } = [];

    /// <summary>The versions by the ID of their site, the highest number first. The site may have been removed meanwhile.</summary>
    public ImmutableDictionary<Guid, ImmutableArray<SiteVersion>> Versions { get; private init; } =
        ImmutableDictionary<Guid, ImmutableArray<SiteVersion>>.Empty;

    /// <summary>
    /// The versions whose record is gone while their request still keeps the content. In CRDT mode a peer can learn of a version from the
    /// write that makes it live, and drop it before its request has arrived. They are never live, and only pruning reads them.
    /// </summary>
    public ImmutableDictionary<PinningRequestId, SiteVersion> Strays { get; internal init; } =
        ImmutableDictionary<PinningRequestId, SiteVersion>.Empty;

    /// <summary>The denials by the CID of their record.</summary>
    public ImmutableDictionary<Cid, DeniedCid> Denials { get; private init; } = ImmutableDictionary<Cid, DeniedCid>.Empty;

    /// <summary>A task that completes when the store has a later catalog.</summary>
    public Task WhenReplaced { get; internal init; } = Task.CompletedTask;

    public Site? FindById(Guid id) => _byId.GetValueOrDefault(id);

    public Site? FindByName(string name) => _byName.GetValueOrDefault(name);

    public Site? FindByHost(string host) => _byHost.GetValueOrDefault(host);

    /// <summary>Returns the versions of a site, the highest number first.</summary>
    public ImmutableArray<SiteVersion> GetVersions(Guid site) => Versions.TryGetValue(site, out var versions) ? versions : [];

    /// <summary>Returns the version that readers get, which is the live one with the highest number; null if none is live.</summary>
    public SiteVersion? GetServed(Guid site) => GetVersions(site).FirstOrDefault(static version => version.IsLive);

    /// <summary>Returns the sites whose served version has a CID as its root.</summary>
    public IEnumerable<Site> ListServing(Cid cid) => Sites.Where(site => GetServed(site.Id)?.Cid == cid);

    /// <summary>Returns the sites that have a CID as the root of a usable version other than the served one.</summary>
    public IEnumerable<Site> ListKeeping(Cid cid) => Sites.Where(site => GetVersions(site.Id).Any(
        version => version.Cid == cid && (version.IsReady || version.IsWaiting) && version != GetServed(site.Id)));

    /// <summary>Returns the denial of a CID in any version or codec; null if it is allowed.</summary>
    public DeniedCid? FindDenial(Cid cid) =>
        Denials.IsEmpty || !cid.IsDefined ? null : Denials.GetValueOrDefault(SiteRecordCodec.GetDenialCid(cid));

    internal SiteCatalog WithSites(IEnumerable<Site> sites)
    {
        var catalog = this with { Sites = [.. sites.OrderBy(static site => site.Created).ThenBy(static site => site.Id)] };
        (catalog._byId, catalog._byName, catalog._byHost) = ([], [], []);
        foreach (var site in catalog.Sites)
        {
            catalog._byId.Add(site.Id, site);
            catalog._byName.TryAdd(site.Name, site);
            foreach (var host in site.Hosts)
                catalog._byHost.TryAdd(host, site);
        }

        return catalog;
    }

    internal SiteCatalog With(SiteVersion version)
    {
        var versions = GetVersions(version.SiteId);
        var index = versions.BinarySearch(version, NewestFirst);
        versions = index >= 0 ? versions.SetItem(index, version) : versions.Insert(~index, version);
        return this with { Versions = Versions.SetItem(version.SiteId, versions) };
    }

    internal SiteCatalog Without(SiteVersion version)
    {
        var versions = GetVersions(version.SiteId).RemoveAll(each => each.Id == version.Id);
        return this with { Versions = versions.IsEmpty ? Versions.Remove(version.SiteId) : Versions.SetItem(version.SiteId, versions) };
    }

    internal SiteCatalog WithDenial(Cid record, DeniedCid? denial) =>
        this with { Denials = denial is null ? Denials.Remove(record) : Denials.SetItem(record, denial) };
}
