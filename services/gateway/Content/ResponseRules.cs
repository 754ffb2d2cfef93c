using Cluster.Gateway.PublicApi.Content;
using Ipld;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Content;

/// <summary>Turns the head of the IPFS daemon's response into the one that the reader gets. Does no I/O.</summary>
internal static class ResponseRules
{
    /// <summary>The policy for links by path, which all share one origin. Their scripts run, without storage or service workers.</summary>
    public const string Sandbox = "sandbox allow-scripts allow-forms allow-popups allow-downloads";

    /// <summary>The caching of a site. Kubo sees only its CID and would call it immutable.</summary>
    public const string SiteCaching = "public, max-age=60";

    private static readonly string[] AllowedMethods = ["GET", "HEAD", "OPTIONS"];
    private static readonly string[] AllowedHeaders = ["Content-Type", "Range", "User-Agent", "X-Requested-With"];

    private static readonly string[] ExposedHeaders =
        ["Content-Length", "Content-Range", "X-Chunked-Output", "X-Ipfs-Path", "X-Ipfs-Roots", "X-Stream-Output"];

    private static readonly string[] RelayedHeaders =
    [
        "Accept-Ranges", "Cache-Control", "Content-Disposition", "Content-Length", "Content-Location", "Content-Range", "Content-Type",
        "ETag", "Last-Modified", "Location", "Vary", "X-Content-Type-Options", "X-Ipfs-Path", "X-Ipfs-Roots",
    ];

    /// <summary>Returns a header as it was received, or nothing.</summary>
    public static string GetHeader(this HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values)
        || response.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? values.ToString()
            : "";

    /// <summary>Lets pages of every origin read the response, as other IPFS gateways do.</summary>
    public static void AllowAllOrigins(IHeaderDictionary headers)
    {
        headers.AccessControlAllowOrigin = "*";
        headers.AccessControlAllowMethods = AllowedMethods;
        headers.AccessControlAllowHeaders = AllowedHeaders;
        headers.AccessControlExposeHeaders = ExposedHeaders;
    }

    /// <summary>Returns the CIDs that a response is made of, for the check against denials.</summary>
    /// <exception cref="ContentException">The response is not from below the root, which a rule in <c>_redirects</c> can cause.</exception>
    public static IReadOnlyList<Cid> GetSources(HttpResponseMessage response, Cid root)
    {
        var sources = new List<Cid>();
        foreach (var text in response.GetHeader("X-Ipfs-Roots").Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!Cid.TryParse(text.Trim(), out var cid, out _) || (sources.Count == 0 && cid.Multihash != root.Multihash))
                throw new ContentException(404, "this path leads out of the pinned content");
            sources.Add(cid);
        }

        // Only the ETag names a custom error page.
        if (Cid.TryParse(response.GetHeader("ETag").Trim('"'), out var tagged, out _) && !sources.Contains(tagged))
            sources.Add(tagged);
        return sources;
    }

    /// <summary>Copies the headers that are meant for readers, in terms of the names that the reader used.</summary>
    /// <param name="response">The response of the IPFS daemon.</param>
    /// <param name="request">The reader's request.</param>
    /// <param name="root">The admitted root.</param>
    /// <param name="query">The reader's whole query, for the redirect that adds a slash to a directory.</param>
    /// <param name="headers">The headers of the reader's response.</param>
    public static void CopyHeaders(HttpResponseMessage response, ContentRequest request, Cid root, string query, IHeaderDictionary headers)
    {
        var (_, path, prefix) = request.ToUpstream(root);
        foreach (var name in RelayedHeaders)
        {
            // The name of a file may hold control characters, which no header can.
            var value = response.GetHeader(name);
            if (value.Length == 0 || value.AsSpan().ContainsAnyInRange('\0', '\x1f') || value.Contains('\x7f', StringComparison.Ordinal))
                continue;
            headers[name] = name switch
            {
                "Location" when value.Split('?')[0] == path + "/" => GetLinkPrefix(request) + request.Path + "/" + query,
                "Location" or "Content-Location" when path != request.Path => ReplacePrefix(value, prefix, GetLinkPrefix(request)),
                "X-Ipfs-Path" => ReplacePrefix(value, prefix, request.Prefix),
                _ => value,
            };
        }

        if (request.IsSite)
        {
            headers.CacheControl = (int)response.StatusCode < 500 ? SiteCaching : "no-store";
            headers.Remove("Last-Modified");
        }

        // A 304 has no type, and its headers replace the stored ones.
        if (request.Origin is null && (int)response.StatusCode != 304 && !HasViewer(headers.ContentType.ToString()))
            headers.ContentSecurityPolicy = Sandbox;
    }

    /// <summary>Returns the texts to replace in a page that Kubo has generated, so that its links lead to this gateway.</summary>
    public static (string From, string To)[] GetLinkReplacements(
        HttpResponseMessage response, ContentRequest request, Cid root, string domain)
    {
        const string Upstream = "//" + ContentRequest.UpstreamDomain;
        if (response.GetHeader("ETag").Trim('"').Split('-')[0] is not ("DirIndex" or "DagIndex") || (int)response.StatusCode != 200)
            return [];
        var prefix = request.ToUpstream(root).Prefix;
        return request switch
        {
            { Origin: { } host, IsSite: true } => [(Upstream + prefix, $"//{host.Name}{host.Port}"), (Upstream, $"//{domain}{host.Port}")],
            { Origin: { } host } => [(Upstream, $"//{domain}{host.Port}")],
            { IsSite: true } => [(prefix, request.Prefix)],
            _ => [],
        };
    }

    /// <summary>Returns the first and the last byte of a response whose rest another holder can send; null for any other.</summary>
    public static (long First, long Last)? GetResumableRange(HttpResponseMessage response)
    {
        if (response.GetHeader("ETag") is not ['"', ..] || response.Content.Headers.ContentLength is not { } length)
            return null;
        return (int)response.StatusCode switch
        {
            200 when response.GetHeader("Accept-Ranges") == "bytes" => (0, length - 1),
            206 when response.Content.Headers.ContentRange is { From: { } first, To: { } last } => (first, last),
            _ => null,
        };
    }

    /// <summary>Returns whether the text of a 404 is about a block that the holder lacks, and not about an absent name.</summary>
    public static bool ReportsMissingBlock(string error) =>
        error.Contains("not found locally", StringComparison.Ordinal) && !error.Contains("no link named", StringComparison.Ordinal);

    /// <summary>Returns whether the text of a 500 blames the site's <c>_redirects</c> file, which is the same at every holder.</summary>
    public static bool ReportsBadRedirects(string error) => error.Contains("could not parse _redirects", StringComparison.Ordinal);

    private static string GetLinkPrefix(ContentRequest request) => request.Origin is null ? request.Prefix : "";

    private static string ReplacePrefix(string value, string from, string to) =>
        value.StartsWith(from, StringComparison.Ordinal) ? to + value[from.Length..] : value;

    // Browsers run scripts in XML of any media type.
    private static bool HasViewer(string type) => MediaTypes.HasViewer(type) && !type.Contains("xml", StringComparison.OrdinalIgnoreCase);
}
