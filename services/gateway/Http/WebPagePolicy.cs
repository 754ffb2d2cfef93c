using System.Net;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Http;

/// <summary>Rejects the requests of foreign web pages that browsers send without a preflight, or after DNS rebinding.</summary>
/// <param name="cors">The origins and methods that are allowed.</param>
/// <param name="hosts">Names of this peer.</param>
/// <param name="isStrict">True for <c>/api/v1/</c>, which has no clients of v1.1.6 to keep working.</param>
internal sealed class WebPagePolicy(CorsOptions cors, IReadOnlyList<string> hosts, bool isStrict)
{
    public CorsPolicy Cors { get; } = new(cors, namedOriginsOnly: isStrict);

    /// <summary>Returns whether a browser says that a page of another origin has caused the request.</summary>
    public static bool IsCrossOrigin(IHeaderDictionary headers) => headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site";

    /// <summary>Returns the reason for a 403, or null.</summary>
    /// <param name="method">The method of the request.</param>
    /// <param name="headers">Its headers.</param>
    /// <param name="isOpen">Whether the API needs no credentials. A page under a rebound name has none.</param>
    public string? Check(string method, IHeaderDictionary headers, bool isOpen)
    {
        string host = headers.Host.ToString();
        if (isStrict && isOpen && !IsOwnName(host))
            return DescribeName(host);
        string origin = headers.Origin.ToString();
        if (method is "GET" or "HEAD" or "OPTIONS" || Cors.Allows(origin, method))
            return null;
        if (!IsCrossOrigin(headers))
        {
            if (origin.Length == 0)
                return null;
            if (headers["Sec-Fetch-Site"] == "same-origin" || origin.EndsWith($"://{host}", StringComparison.OrdinalIgnoreCase))
                return isOpen && !IsOwnName(host) ? DescribeName(host) : null;

            // Over plain HTTP browsers send no Sec-Fetch-Site. Other programs may send any origin to the routes of v1.1.6.
            if (!isStrict && origin != "null" && !headers.UserAgent.ToString().StartsWith("Mozilla", StringComparison.Ordinal))
                return null;
        }

        return $"web pages of the origin \"{origin}\" may not send {method}: see cors_allowed_origins and cors_allowed_methods";
    }

    private static string DescribeName(string host) =>
        $"\"{new HostString(host).Host}\" is not a known name of this peer: add it to api.restapi.console.hosts, or require credentials";

    private bool IsOwnName(string host)
    {
        string name = new HostString(host).Host;
        return !name.Contains('.', StringComparison.Ordinal)
            || IPAddress.TryParse(name, out _)
            || hosts.Contains(name.TrimEnd('.'), StringComparer.OrdinalIgnoreCase);
    }
}
