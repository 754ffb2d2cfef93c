using Cluster.Web.Routing;

namespace Cluster.Gateway.Content;

/// <summary>The redirects that the gateway makes itself. They lead only to its own domain. Does no I/O.</summary>
internal static class ContentRedirects
{
    /// <summary>Returns the URL at which a link by path has an origin of its own.</summary>
    /// <param name="request">The link.</param>
    /// <param name="scheme">The scheme that the reader used.</param>
    /// <param name="domain">The gateway's domain as the reader named it.</param>
    /// <param name="query">The query as the reader wrote it.</param>
    /// <exception cref="ContentException">The root does not fit into a DNS label.</exception>
    public static string ToSubdomain(ContentRequest request, string scheme, ContentHost domain, string query)
    {
        var label = (request.IsSite ? DnsLabels.FromIpnsName(request.Name) : DnsLabels.FromCid(request.Cid))
            ?? throw DnsLabels.CreateTooLong(request.Name);
        return $"{scheme}://{label}.{(request.IsSite ? "ipns" : "ipfs")}.{domain.Name}{domain.Port}/{request.Path.TrimStart('/')}"
            + UrlPath.FormatQuery(query);
    }

    /// <summary>Returns the intended path for <c>/ipfs/ipfs/CID</c>, which clients build from <c>ipfs://ipfs/CID</c>; else null.</summary>
    public static string? RemoveDoubledPrefix(string path) =>
        path.StartsWith("/ipfs/ipfs/", StringComparison.Ordinal) || path.StartsWith("/ipfs/ipns/", StringComparison.Ordinal)
            ? path["/ipfs".Length..]
            : null;

    /// <summary>Returns the path for <c>/ipfs/?uri=ipfs://CID/path</c>, which browsers request for a registered protocol handler.</summary>
    /// <exception cref="ContentException">The URI names no content.</exception>
    public static string FromUri(string uri) =>
        uri.Split('?', '#')[0].Split("://", 2) is [var scheme and ("ipfs" or "ipns"), var rest]
        && ContentRequest.FromPath(ContentRequest.NormalizePath($"/{scheme}/{rest}")) is { } request
            ? request.Prefix + request.Path
            : throw new ContentException(400, "the parameter uri must have the form ipfs://CID/path or ipns://NAME/path");
}
