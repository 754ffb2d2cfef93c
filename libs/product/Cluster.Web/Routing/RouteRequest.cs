using Ipld;

namespace Cluster.Web.Routing;

/// <summary>The parts of a request on which its route depends.</summary>
/// <param name="Root">The admitted root.</param>
/// <param name="Path">The path below it as <see cref="UrlPath.Normalize"/> spells it, or nothing.</param>
/// <param name="Style">The conventions to follow.</param>
public sealed record RouteRequest(Cid Root, string Path, SiteStyle Style)
{
    /// <summary>The path under which the reader knows the root, such as <c>/ipfs/CID</c>; empty if the root has its own host.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The host in lower case and without a port, for rules that name one.</summary>
    public string Host { get; init; } = "";

    /// <summary>The query as the reader wrote it, without the question mark.</summary>
    public string Query { get; init; } = "";

    /// <summary>Whether the rule files apply. Links by path share one origin, so no content may set rules for them.</summary>
    public bool AppliesRules { get; init; }

    /// <summary>Whether a directory is listed even if it has an index page. Only the style <c>ipfs</c> has listings.</summary>
    public bool ListsFiles { get; init; }

    /// <summary>Returns the permanent redirect to another path below the root.</summary>
    internal RedirectRoute RedirectTo(string path) => new(301, Prefix + path + UrlPath.FormatQuery(Query));

    internal ErrorRoute CreateNotFound() => new(404, $"{Prefix}{Path} does not exist");
}
