namespace Cluster.RestClient;

/// <summary>
/// Decides whether a request of the API follows a redirect. A request keeps its method, because a pin or an unpin that turned into a GET,
/// as it would in a browser, could report success without having done anything. No I/O.
/// </summary>
internal static class RedirectPolicy
{
    /// <summary>Returns why a redirect is not followed; null if it is.</summary>
    /// <param name="request">The request as it was first sent, with its target relative to the API.</param>
    /// <param name="status">The status of the redirect.</param>
    /// <param name="from">The URL that has answered.</param>
    /// <param name="to">The new URL.</param>
    public static string? FindObstacle(HttpRequest request, int status, Uri from, Uri to)
    {
        var hasCredentials = request.Headers.Any(static header => header.Name == "Authorization");
        var isRead = request.Method == "GET";
        if (from.Scheme == Uri.UriSchemeHttps && to.Scheme != Uri.UriSchemeHttps)
            return "it has no TLS";
        if (from.IdnHost != to.IdnHost && (hasCredentials || !isRead))
            return "it is another host";
        if (hasCredentials && from.Port != to.Port && to.Scheme != Uri.UriSchemeHttps)
            return "your credentials would go to another port without TLS";
        if (request is { Body: not null, IsBodyRepeatable: false })
            return "an upload cannot be sent twice";

        // A redirect that drops the query would drop the options of a pin, or the filter of a list.
        var keepsQuery = Uri.UnescapeDataString(from.Query) == Uri.UnescapeDataString(to.Query);
        var keepsMeaning = isRead || status is 307 or 308 || (status != 303 && FindApiUrl(request, to) is not null);
        return keepsQuery && keepsMeaning ? null : "it would change the request";
    }

    /// <summary>Returns the new address for a message: that of the API if the redirect shows it, and otherwise the whole path.</summary>
    public static string Describe(HttpRequest request, Uri to) => FindApiUrl(request, to) ?? WithoutQuery(to);

    private static string? FindApiUrl(HttpRequest request, Uri to)
    {
        var (url, route) = (WithoutQuery(to), new Uri("http://peer" + request.Target).AbsolutePath);
        return url.EndsWith(route, StringComparison.Ordinal) ? url[..^route.Length] : null;
    }

    private static string WithoutQuery(Uri url) =>
        url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
}
