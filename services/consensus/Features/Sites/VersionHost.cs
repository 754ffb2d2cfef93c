using System.Security.Cryptography;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Names each version of a site as <c>SITE--HASH</c>, which a gateway serves under its domain. The hash comes from the site's ID and the
/// CID, so a preview keeps its address when it is promoted. It does no I/O.
/// </summary>
internal static class VersionHost
{
    private const string Separator = "--";
    private const int HashLength = 12;

    /// <summary>A DNS label has at most 63 characters.</summary>
    private const int MaxNameLength = 49;

    /// <summary>Returns the first label of a version's host; null if the version cannot be read there.</summary>
    public static string? GetLabel(Site site, SiteVersion version)
    {
        if (!version.IsReady)
            return null;
        var hash = SHA256.HashData([.. site.Id.ToByteArray(bigEndian: true), .. version.Cid.Bytes]);
        return string.Concat(Shorten(site.Name), Separator, Base32.EncodeUpper(hash)[..HashLength].ToLowerInvariant());
    }

    /// <summary>Returns the version that a label names; null if there is none.</summary>
    public static (Site Site, SiteVersion Version)? Find(SiteCatalog catalog, string label)
    {
        var nameLength = label.Length - Separator.Length - HashLength;
        if (nameLength <= 0 || !label.AsSpan(nameLength).StartsWith(Separator))
            return null;
        foreach (var site in catalog.Sites.Where(site => Shorten(site.Name).SequenceEqual(label.AsSpan(0, nameLength))))
        {
            if (catalog.GetVersions(site.Id).FirstOrDefault(version => GetLabel(site, version) == label) is { } found)
                return (site, found);
        }

        return null;
    }

    private static ReadOnlySpan<char> Shorten(string name) => name.AsSpan(0, Math.Min(name.Length, MaxNameLength));
}
