using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Gateway.Content;

/// <summary>A request as the root that it names and the path below that. Does no I/O.</summary>
/// <param name="Cid">The root; undefined if a site is named.</param>
/// <param name="Name">The CID or the name of the site, as the reader wrote it.</param>
/// <param name="Path">The normalized path below the root: empty, or beginning with a slash.</param>
/// <param name="Origin">The host if the root has it for itself; null for a link by path, which shares its origin with all others.</param>
internal sealed record ContentRequest(Cid Cid, string Name, string Path, ContentHost? Origin)
{
    /// <summary>The authority that makes Kubo act as a subdomain gateway without any configuration. It needs some port.</summary>
    public const string UpstreamDomain = "localhost:8080";

    public bool IsSite => !Cid.IsDefined;

    /// <summary>The content path of the root as the reader knows it.</summary>
    public string Prefix => (IsSite ? "/ipns/" : "/ipfs/") + Name;

    /// <summary>Parses a normalized path that begins with <c>/ipfs/ROOT</c> or <c>/ipns/NAME</c>. Returns null for other paths.</summary>
    /// <exception cref="ContentException">The root is malformed.</exception>
    public static ContentRequest? FromPath(string path)
    {
        if (path.Split('/', 4) is not ["", var space and ("ipfs" or "ipns"), { Length: > 0 } name, ..])
            return null;
        var rest = path[(space.Length + name.Length + 2)..];
        if (space == "ipns")
        {
            return ContentHost.Parse(name, "") is { Kind: not HostKind.Address, Port: "" }
                ? new(default, name, rest, null)
                : throw new ContentException(400, $"invalid path \"{path}\": the name is neither an IPNS key nor a DNS name");
        }

        return Cid.TryParse(name, out var cid, out var error)
            ? new(cid, name, rest, null)
            : throw new ContentException(400, $"invalid path \"{path}\": {error}");
    }

    /// <summary>Returns the request for a host that names the root: a subdomain, or the host of a site.</summary>
    /// <exception cref="ContentException">The root is malformed.</exception>
    public static ContentRequest FromHost(ContentHost host, string path)
    {
        if (host.Kind != HostKind.Ipfs)
            return new(default, host.Kind == HostKind.Ipns ? DnsLabels.ToIpnsName(host.Label) : host.Name, path, host);
        if (!Cid.TryParse(host.Label, out var cid, out _) && !Cid.TryParse(host.Label.ToLowerInvariant(), out cid, out var error))
            throw new ContentException(400, $"invalid CID in the host \"{host.Name}\": {error}");
        return new(cid, DnsLabels.FromCid(cid) ?? throw DnsLabels.CreateTooLong(host.Label), path, host);
    }

    /// <summary>Returns the look-up of the site that has a host.</summary>
    public static LocateRequest ToLookup(ContentHost host) => new() { Host = host.Name, Site = host.Label };

    /// <summary>Returns the look-up of the root.</summary>
    /// <param name="catchUp">Whether the other peers are asked before a CID counts as not pinned.</param>
    public LocateRequest ToLookup(bool catchUp) => this switch
    {
        { IsSite: false } => new() { Cid = Cid.ToByteString(), CatchUp = catchUp },
        { Origin: { Kind: not HostKind.Ipns } host } => ToLookup(host),
        _ => new() { IpnsName = Name, Host = Name.ToLowerInvariant() },
    };

    /// <summary>
    /// Returns how the IPFS daemon is asked for the admitted root. A root with an origin of its own is asked for as a subdomain, because
    /// only then does Kubo apply <c>_redirects</c>.
    /// </summary>
    /// <returns>The host, the path, and the content path of the root as Kubo will print it.</returns>
    public (string Host, string Path, string Prefix) ToUpstream(Cid root)
    {
        if (Origin is not null && DnsLabels.FromCid(root) is { } label)
            return ($"{label}.ipfs.{UpstreamDomain}", Path, "/ipfs/" + label);
        var prefix = IsSite ? $"/ipfs/{root}" : Prefix;
        return (KuboGateway.PathHost, prefix + Path, prefix);
    }
}
