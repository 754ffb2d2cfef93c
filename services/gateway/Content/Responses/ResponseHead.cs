using System.Text;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Web;
using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Cluster.Gateway.Content.Responses;

/// <summary>The headers that the answers of the content gateway have in common. Does no I/O.</summary>
internal static class ResponseHead
{
    /// <summary>The policy for links by path, which all share one origin. Their scripts run, without storage or service workers.</summary>
    public const string Sandbox = "sandbox allow-scripts allow-forms allow-popups allow-downloads";

    public const string SiteCaching = "public, max-age=60";
    public const string Immutable = "public, max-age=29030400, immutable";

    private static readonly string[] AllowedMethods = ["GET", "HEAD", "OPTIONS"];
    private static readonly string[] AllowedHeaders = ["Content-Type", "Range", "User-Agent", "X-Requested-With"];

    private static readonly string[] ExposedHeaders =
        ["Content-Length", "Content-Range", "X-Chunked-Output", "X-Ipfs-Path", "X-Ipfs-Roots", "X-Stream-Output"];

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

    /// <summary>Sets the status and the headers of an answer with content. The length stays open.</summary>
    /// <param name="download">The request.</param>
    /// <param name="status">The status.</param>
    /// <param name="type">The media type.</param>
    /// <param name="etag">The entity tag; empty if there is none.</param>
    /// <param name="roots">The CID of each segment of the path.</param>
    public static IHeaderDictionary Begin(Download download, int status, string type, string etag, string roots)
    {
        var (request, headers) = (download.Request, download.Context.ResponseHeaders);
        download.Context.SendEmpty(status, json: false);
        headers.ContentLength = null;

        // The range of one reader must not become the answer for others.
        headers.CacheControl = status == 416 ? "no-store" : request.IsSite ? SiteCaching : Immutable;
        if (etag.Length > 0)
            headers.ETag = etag;

        // The headers of a 304 replace the stored ones, and it has no type.
        if (status != 304 && type.Length > 0)
            headers.ContentType = type;
        if (status != 304 && request.Origin is null && !HasViewer(type))
            headers.ContentSecurityPolicy = Sandbox;

        // Browser extensions load a page with X-Ipfs-Path from a local gateway instead, which would not apply the style web.
        if (download.Style == SiteStyle.Ipfs)
        {
            headers.Vary = "Accept";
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

    // Browsers run scripts in XML of any media type.
    private static bool HasViewer(string type) => MediaTypes.HasViewer(type) && !type.Contains("xml", StringComparison.OrdinalIgnoreCase);
}
