using Cluster.Consensus.Sites;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Libp2p.Ipns;

namespace Cluster.Consensus.Names;

/// <summary>Looks up the names of sites. It reads only memory, so a reader never causes a DNS or DHT query. Thread-safe.</summary>
internal sealed class SiteNames(PinStore state, TimeProvider time, NameSigner? signer = null) : ISiteNames
{
    // Whether any other peer has the secret is unknown, so the wait for one is short.
    private static readonly TimeSpan LocalSigningTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RemoteSigningTimeout = TimeSpan.FromSeconds(2);

    public string GetIpnsName(Site site) =>
        site.HasIpns && state.Names.FindRecord(site.Id, NameUse.Own) is { } record ? NameRules.IpnsPrefix + record.Name.ToCidBase36() : "";

    public async Task WaitForNameAsync(Site site, CancellationToken cancellationToken)
    {
        var timeout = signer is { Problem: null } ? LocalSigningTimeout : RemoteSigningTimeout;
        using var deadline = new Deadline(timeout, time, cancellationToken);
        try
        {
            for (var change = state.Names.WhenChanged; site.HasIpns && GetIpnsName(site).Length == 0; change = state.Names.WhenChanged)
                await change.WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The status of the site says why it has no name.
        }
    }

    public string GetStatus(Site site) => string.Join("; ", new[] { DescribeOwn(site), DescribeFollowed(site) }.OfType<string>());

    public Site? FindSite(string ipnsName)
    {
        var sites = state.Sites.Current;
        if (PeerId.TryParse(ipnsName, out var key, out _))
            return FindInUse(key, sites).MinBy(static signed => signed.Use) is { } found ? sites.FindById(found.SiteId) : null;
        var path = NameRules.IpnsPrefix + ipnsName;
        return sites.Sites.FirstOrDefault(site => site.Follow.Equals(path, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Returns the newest valid record of a name that a site has or follows; null if there is none.</summary>
    public IpnsRecord? FindRecord(PeerId name) => FindInUse(name, state.Sites.Current)
        .Select(static signed => signed.Record)
        .Where(record => record.Expiry > time.GetUtcNow())
        .MaxBy(static record => (record.Sequence, record.Expiry));

    private IEnumerable<SignedName> FindInUse(PeerId name, SiteCatalog sites) =>
        state.Names.FindByName(name).Where(signed => NameRules.IsInUse(signed, sites.FindById(signed.SiteId)));

    private string? DescribeOwn(Site site)
    {
        if (!site.HasIpns)
            return null;
        var record = state.Names.FindRecord(site.Id, NameUse.Own);
        if (NameRules.FindDefect(record, state.Sites.Current.GetServed(site.Id), time.GetUtcNow()) is { } defect)
            return $"{defect}: {DescribeSigning()}";
        var report = state.Names.FindReport(site.Id, NameUse.Own) ?? "signed";
        return signer?.Problem is { } cause ? $"{report}, but this peer cannot renew it: {cause}" : report;
    }

    private string DescribeSigning() =>
        signer is null ? "a peer with a names_secret_file must sign it" : signer.Problem ?? "this peer is about to sign it";

    private string? DescribeFollowed(Site site) =>
        site.Follow.Length == 0 ? null : state.Names.FindReport(site.Id, NameUse.Followed) ?? $"{site.Follow} is being looked up";
}
