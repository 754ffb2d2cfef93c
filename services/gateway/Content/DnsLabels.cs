using Ipld;
using Libp2p;

namespace Cluster.Gateway.Content;

/// <summary>Spells roots as single DNS labels, as the specification of subdomain gateways says.</summary>
internal static class DnsLabels
{
    public const int MaxLength = 63;

    /// <summary>Returns the CID in base 32, or in base 36 if that is too long; null if neither fits.</summary>
    public static string? FromCid(Cid cid) =>
        Fit(cid.ToV1().ToString(MultibaseEncoding.Base32)) ?? Fit(cid.ToV1().ToString(MultibaseEncoding.Base36));

    /// <summary>Returns a key in base 36, or a DNSLink name with its dots turned into hyphens; null if that does not fit.</summary>
    public static string? FromIpnsName(string name) => Fit(PeerId.TryParse(name, out var key, out _)
        ? key.ToCidBase36()
        : name.ToLowerInvariant().Replace("-", "--", StringComparison.Ordinal).Replace('.', '-'));

    /// <summary>Returns an IPNS key in base 36 if it was written in another way; null if it was not, or if the name is no key.</summary>
    public static string? FindCanonicalKey(string name)
    {
        var key = PeerId.TryParse(name, out var peer, out _) ? peer.ToCidBase36()
            : Cid.TryParse(name, out var cid, out _) ? Cid.CreateV1(Multicodec.Libp2pKey, cid.Multihash).ToString(MultibaseEncoding.Base36)
            : null;
        return key is null || key.Equals(name, StringComparison.OrdinalIgnoreCase) ? null : key;
    }

    /// <summary>Reverses <see cref="FromIpnsName"/>. A name that still has its dots stays as it is.</summary>
    public static string ToIpnsName(string label) => label.Contains('.', StringComparison.Ordinal)
        ? label
        : string.Join('-', label.Split("--").Select(static part => part.Replace('-', '.')));

    public static ContentException CreateTooLong(string root) =>
        new(400, $"CID incompatible with DNS label length limit of {MaxLength}: {root}. Request it by path under another host name.");

    private static string? Fit(string label) => label.Length <= MaxLength ? label : null;
}
