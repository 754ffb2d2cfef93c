using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Links;
using Cluster.Web.Routing;
using Ipld;

namespace Cluster.Gateway.Content;

/// <summary>A request as the root that it names and the path below that. Does no I/O.</summary>
/// <param name="Cid">The root; undefined if a site is named.</param>
/// <param name="Name">The CID or the name of the site, as the reader wrote it.</param>
/// <param name="Path">The normalized path below the root: empty, or beginning with a slash.</param>
/// <param name="Origin">The host if the root has it for itself; null for a link by path, which shares its origin with all others.</param>
internal sealed record ContentRequest(Cid Cid, string Name, string Path, ContentHost? Origin)
{
    /// <summary>The signed link that the reader has used, if any.</summary>
    public VerifiedLink? Link { get; init; }

    /// <summary>Whether the reader needs a key or a signed link for the answer.</summary>
    public bool IsPrivate { get; init; }

    public bool IsSite => !Cid.IsDefined;

    /// <summary>Whether every reader always gets the same answer, so that any cache may keep it.</summary>
    public bool IsImmutable => !IsSite && !IsPrivate;

    /// <summary>The content path of the root as the reader knows it.</summary>
    public string Prefix => Link?.Prefix ?? (IsSite ? "/ipns/" : "/ipfs/") + Name;

    /// <summary>The part of the reader's URL that stands before the path below the root.</summary>
    public string LinkPrefix => Origin is null ? Prefix : "";

    public bool IsRoot => Path is "" or "/";

    /// <summary>Whether it asks for the empty block, with which clients probe a gateway.</summary>
    public bool IsProbe => IsRoot && !IsPrivate && Cid.Bytes is [1, (byte)Multicodec.Raw, 0, 0];

    /// <summary>Returns the one spelling of a path.</summary>
    /// <exception cref="ContentException">The path has a segment "..", a NUL or a bad escape.</exception>
    public static string NormalizePath(string rawPath) => UrlPath.Normalize(rawPath) ?? throw new ContentException(
        400, "the path must contain no NUL, no segment that is \"..\", and no percent sign without two hexadecimal digits");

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
}
