using Cluster.Pinset.SystemRecords;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Finds the sites that have been online, and whose readers now get an error. It does no I/O.</summary>
internal static class UnservedSites
{
    /// <summary>The overview is polled, and is not meant to be a list of a thousand sites.</summary>
    private const int MaxListed = 20;

    public static IEnumerable<V1.UnservedSite> List(SiteCatalog catalog) =>
        catalog.Sites.Select(site => Describe(catalog, site)).OfType<V1.UnservedSite>().Take(MaxListed);

    private static V1.UnservedSite? Describe(SiteCatalog catalog, Site site)
    {
        if (catalog.GetServed(site.Id) is { } served)
        {
            const string Denied = "Its live version is denied. Publish another version, roll back, or end the denial with \"deny rm\".";
            return catalog.FindDenial(served.Cid) is null ? null : new() { Name = site.Name, Reason = Denied };
        }

        // A site that has never had a version online is not a fault of the cluster.
        return catalog.GetVersions(site.Id).FirstOrDefault(static version => version is { HadCopies: true, IsPreview: false }) is { } lost
            ? new()
            {
                Name = site.Name,
                Reason = $"Its version {lost.Number} has failed ({lost.Failure}). Publish {lost.Cid} or other content, or remove the site.",
            }
            : null;
    }
}
