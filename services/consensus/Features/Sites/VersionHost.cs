using System.Security.Cryptography;
using System.Text;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Names each version of a site as <c>SITE--HASH</c>, which a gateway serves under its domain. The hash comes from the site's ID and the
/// CID, so a preview keeps its address when it is promoted. A preview with a name is also <c>SITE--NAME</c>. It does no I/O.
/// </summary>
internal static class VersionHost
{
    private const string Separator = "--";
    private const int HashLength = 12;

    /// <summary>The limit of the DNS.</summary>
    private const int MaxLabelLength = 63;
    private const int MaxNameLength = MaxLabelLength - 2 - HashLength;

    /// <summary>Returns the first label of a version's host; null if the version cannot be read there.</summary>
    public static string? GetLabel(Site site, SiteVersion version) => version.IsReady ? GetHashedLabel(site, version.Cid.Bytes) : null;

    /// <summary>Returns the label that all previews of one name share; null if the version has no name or cannot be read.</summary>
    public static string? GetNamedLabel(Site site, SiteVersion version)
    {
        if (version is not { IsReady: true, PreviewName: { Length: > 0 } name })
            return null;

        // The name never keeps two hyphens in a row, so that the site "a" cannot take the hosts of the previews of the site "a--b".
        var plain = string.Concat(name.Select(static letter => char.IsAsciiLetterOrDigit(letter) ? char.ToLowerInvariant(letter) : '-'));
        var label = site.Name + Separator + string.Join('-', plain.Split('-', StringSplitOptions.RemoveEmptyEntries));
        return label is { Length: <= MaxLabelLength } and [.., not '-'] && Ascii.IsValid(name)
            ? label
            : GetHashedLabel(site, Encoding.UTF8.GetBytes(name));
    }

    /// <summary>Returns the newest version that a label names; null if there is none.</summary>
    public static (Site Site, SiteVersion Version)? Find(SiteCatalog catalog, string label)
    {
        var name = label[..Math.Max(0, label.LastIndexOf(Separator, StringComparison.Ordinal))];
        foreach (var site in catalog.Sites.Where(site => Shorten(site.Name).SequenceEqual(Shorten(name))))
        {
            var versions = catalog.GetVersions(site.Id);
            var found = versions.FirstOrDefault(version => GetLabel(site, version) == label)
                ?? versions.FirstOrDefault(version => GetNamedLabel(site, version) == label);
            if (found is not null)
                return (site, found);
        }

        return null;
    }

    private static string GetHashedLabel(Site site, ReadOnlySpan<byte> subject)
    {
        var hash = SHA256.HashData([.. site.Id.ToByteArray(bigEndian: true), .. subject]);
        return string.Concat(Shorten(site.Name), Separator, Base32.EncodeUpper(hash)[..HashLength].ToLowerInvariant());
    }

    private static ReadOnlySpan<char> Shorten(string name) => name.AsSpan(0, Math.Min(name.Length, MaxNameLength));
}
