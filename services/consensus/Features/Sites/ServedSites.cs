using Cluster.Consensus.Serving;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>Tells the content gateway what a name leads to and what is denied. It reads only memory. Thread-safe.</summary>
internal sealed class ServedSites(PinStore state, ISiteNames names, TimeProvider timeProvider) : IServedNames, IDenials
{
    private volatile Tuple<object, DenialList>? _denials;

    public DenialList Current
    {
        get
        {
            var (stored, known) = (Catalog.Denials, _denials);
            if (known?.Item1 != stored)
                _denials = known = new(stored, new([.. stored.Values.Select(static denial => denial.Cid)]));
            return known!.Item2;
        }
    }

    private SiteCatalog Catalog => state.Sites.Current;

    public ServedSite? FindByHost(string host) => Describe(Catalog.FindByHost(host));

    public ServedSite? FindByName(string name) => Describe(Catalog.FindByName(name)) ?? FindVersion(name);

    public ServedSite? FindByIpnsName(string name) => Describe(Catalog.FindByHost(name) ?? names.FindSite(name));

    public bool IsDenied(Cid cid) => Catalog.FindDenial(cid) is not null;

    private ServedSite? Describe(Site? site)
    {
        var catalog = Catalog;
        return site is null ? null : new(site.Name, catalog.GetServed(site.Id)?.Cid)
        {
            HasWebStyle = site.HasWebStyle,
            EarlierRoots = site.HasAssetFallback ? RollbackRule.ListRecent(catalog.GetVersions(site.Id), timeProvider.GetUtcNow()) : [],
        };
    }

    private ServedSite? FindVersion(string label) => VersionHost.Find(Catalog, label) is var (site, version)
        ? new(site.Name, version.Cid) { HasWebStyle = site.HasWebStyle, IsVersionHost = true }
        : null;
}
