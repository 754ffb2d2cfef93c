using System.Text;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Web;
using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Cluster.Gateway.Content.Responses;

/// <summary>The headers that the answers of the content gateway have in common. Does no I/O.</summary>
internal static class ContentHeaders
{
    /// <summary>The policy for links by path, which all share one origin. Their scripts run, without storage or service workers.</summary>
    /// <remarks>
    /// A new tab must not inherit the sandbox, because it could then show no PDF. The page gains no access to the gateway's origin by that:
    /// another page in that tab comes with this policy again, and an empty tab has an opaque origin.
    /// </remarks>
    public const string Sandbox = "sandbox allow-scripts allow-forms allow-popups allow-popups-to-escape-sandbox allow-downloads";

    /// <summary>A browser asks before each use, so that it never combines a page of one version with the files of another.</summary>
    public const string SiteCaching = "public, max-age=0, must-revalidate";

    /// <summary>The right to read can end at any time, so a browser must ask before each use.</summary>
    public const string PrivateCaching = "private, no-cache";

    public const string Immutable = "public, max-age=29030400, immutable";

    private static readonly string[] AllowedMethods = ["GET", "HEAD", "OPTIONS"];
    private static readonly string[] AllowedHeaders = ["Content-Type", "Range", "User-Agent", "X-Requested-With"];

    private static readonly string[] ExposedHeaders =
        ["Content-Length", "Content-Range", "X-Chunked-Output", "X-Ipfs-Path", "X-Ipfs-Roots", "X-Stream-Output"];

    private static readonly string[] ExposedToPages = [.. ExposedHeaders, IpfsUri.Header];

    /// <summary>Returns a header as it was received, or nothing.</summary>
    public static string GetHeader(this HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values)
        || response.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? values.ToString()
            : "";

    /// <summary>Lets pages of every origin read the response, as other IPFS gateways do.</summary>
    public static void AllowAllOrigins(RequestContext context)
    {
        var headers = context.ResponseHeaders;
        headers.AccessControlAllowOrigin = "*";
        headers.AccessControlAllowMethods = AllowedMethods;
        headers.AccessControlAllowHeaders = AllowedHeaders;
        headers.AccessControlExposeHeaders = context.RequestHeaders.Origin.Count > 0 ? ExposedToPages : ExposedHeaders;
    }

    /// <summary>Sets the headers that every answer about a root has, including redirects and errors.</summary>
    public static void Describe(Download download)
    {
        var request = download.Request;
        var headers = download.Context.ResponseHeaders;
        HideVersion(download);
        if (request.IsPrivate)
            headers["Referrer-Policy"] = "no-referrer";
        if (ShowsAddress(download) && IpfsUri.Format(request) is { } uri)
            headers[IpfsUri.Header] = uri;
    }

    public static string GetCaching(ContentRequest request) =>
        request.IsImmutable ? Immutable : request.IsPrivate ? PrivateCaching : SiteCaching;

    public static ContentException CreateUnmet() =>
        new(412, "the content is not the one that If-Match or If-Unmodified-Since asks for: request it again from its start");

    /// <summary>Sets the status and the headers of an answer with content. The length stays open.</summary>
    /// <param name="download">The request.</param>
    /// <param name="status">The status.</param>
    /// <param name="type">The media type.</param>
    /// <param name="etag">The entity tag; empty if there is none.</param>
    /// <param name="roots">The CID of each segment of the path.</param>
    /// <exception cref="ContentException">The status says that a condition of the request is not met.</exception>
    public static IHeaderDictionary Begin(Download download, int status, string type, string etag, string roots)
    {
        if (status == 412)
            throw CreateUnmet();
        var request = download.Request;
        var headers = download.Context.ResponseHeaders;
        download.Context.SendEmpty(status, json: false);
        headers.ContentLength = null;

        // The range of one reader must not become the answer for others.
        headers.CacheControl = status == 416 ? "no-store" : GetCaching(request);
        if (etag.Length > 0)
            headers.ETag = etag;

        // The headers of a 304 replace the stored ones, and it has no type.
        if (status != 304 && type.Length > 0)
            headers.ContentType = type;
        if (status != 304 && (request.Origin is null || request.IsPrivate) && !HasViewer(type))
            headers.ContentSecurityPolicy = Sandbox;

        if (download.Style == SiteStyle.Ipfs)
            headers.Vary = "Accept";
        if (ShowsAddress(download))
        {
            headers["X-Ipfs-Path"] = request.Prefix + request.Path;
            headers["X-Ipfs-Roots"] = roots;
        }

        return headers;
    }

    /// <summary>Sets the length and the range of a body of which a part was selected.</summary>
    public static void SetRange(IHeaderDictionary headers, FileSelection selection, long size)
    {
        var (status, offset, length) = selection;
        headers.ContentLength = status == 304 ? null : length;
        headers.AcceptRanges = "bytes";
        if (status is 206 or 416)
            headers.ContentRange = status == 206 ? $"bytes {offset}-{offset + length - 1}/{size}" : $"bytes */{size}";
    }

    /// <summary>Has browsers save the body, under the name that the reader has chosen or else under a default.</summary>
    public static void SetAttachment(Download download, string defaultName)
    {
        var name = download.Context.GetParameter("filename");
        download.Context.ResponseHeaders.ContentDisposition = FormatDisposition("attachment", name.Length > 0 ? name : defaultName);
        download.Context.ResponseHeaders.XContentTypeOptions = "nosniff";
    }

    /// <summary>Returns the header <c>Content-Disposition</c>, with the name once in ASCII and once in UTF-8.</summary>
    public static string FormatDisposition(string kind, string name)
    {
        var ascii = string.Concat(name.EnumerateRunes().Select(static rune => rune.IsAscii ? (char)rune.Value : '_'));
        return $"{kind}; filename=\"{Escape(ascii)}\"; filename*=UTF-8''{Escape(name)}";

        static string Escape(string text) => UrlPath.Encode(Encoding.UTF8.GetBytes(text))
            .Replace(";", "%3B", StringComparison.Ordinal).Replace(",", "%2C", StringComparison.Ordinal);
    }

    /// <summary>Returns the CIDs from the root to an entry, for <c>X-Ipfs-Roots</c>.</summary>
    public static string FormatRoots(SiteEntry entry) =>
        entry.Parent is null ? entry.Cid.ToString() : $"{FormatRoots(entry.Parent)},{entry.Cid}";

    /// <summary>Applies the site's <c>_headers</c>.</summary>
    public static void Apply(IHeaderDictionary headers, IReadOnlyList<HeaderChange> changes)
    {
        for (var index = 0; index < changes.Count; index++)
            headers[changes[index].Name] = changes[index].Value is { } value ? new StringValues(value) : StringValues.Empty;
    }

    /// <summary>Keeps the host of a single version out of search engines, whatever its <c>_headers</c> say.</summary>
    public static void HideVersion(Download download)
    {
        if (download.Location.VersionHost)
            download.Context.ResponseHeaders["X-Robots-Tag"] = "noindex";
    }

    // Browser extensions load a page with an IPFS address from a local gateway instead, which knows neither the style web nor links.
    private static bool ShowsAddress(Download download) => download.Style == SiteStyle.Ipfs && download.Request.Link is null;

    // Browsers run scripts in XML of any media type.
    private static bool HasViewer(string type) => MediaTypes.HasViewer(type) && !type.Contains("xml", StringComparison.OrdinalIgnoreCase);
}
