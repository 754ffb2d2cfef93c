using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Http;

/// <summary>Decides what web pages of other origins may do, including the requests that browsers send without a preflight.</summary>
/// <param name="cors">The origins and methods that are allowed.</param>
/// <param name="isStrict">True for <c>/api/v1/</c>, which has no clients of v1.1.6 to keep working.</param>
internal sealed class WebPagePolicy(CorsOptions cors, bool isStrict)
{
    private readonly CorsPolicy _named = new(cors, namedOriginsOnly: true);
    private readonly CorsPolicy _configured = new(cors, namedOriginsOnly: isStrict);

    /// <summary>Returns whether a browser says that a page of another origin has caused the request.</summary>
    public static bool IsCrossOrigin(IHeaderDictionary headers) => headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site";

    /// <summary>Returns whether the request names the origin that it is sent to.</summary>
    public static bool IsSameOrigin(IHeaderDictionary headers) =>
        headers.Origin.ToString().EndsWith($"://{headers.Host}", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the rules for a request. Where no credentials protect the data, the origin <c>*</c> grants nothing.</summary>
    public CorsPolicy GetCors(bool isOpen) => isOpen ? _named : _configured;

    /// <summary>Returns whether the settings name the origin of a request to the routes of v1.1.6, so that any host name will do.</summary>
    public bool TrustsOrigin(string method, IHeaderDictionary headers) => !isStrict && _named.Allows(headers.Origin.ToString(), method);

    /// <summary>Returns the reason for a 403, or null.</summary>
    /// <param name="method">The method of the request.</param>
    /// <param name="headers">Its headers.</param>
    /// <param name="isOpen">Whether it needs no credentials although its route is not public.</param>
    public string? Check(string method, IHeaderDictionary headers, bool isOpen)
    {
        string origin = headers.Origin.ToString();

        // The browser would hide the response of a read anyway, but only a refusal can tell the page's author why.
        bool isHarmless = method == "OPTIONS" || (method is "GET" or "HEAD" && (!isOpen || origin.Length == 0));
        if (isHarmless || GetCors(isOpen).Allows(origin, method))
            return null;
        if (!IsCrossOrigin(headers))
        {
            if (origin.Length == 0 || headers["Sec-Fetch-Site"] == "same-origin" || IsSameOrigin(headers))
                return null;

            // Over plain HTTP browsers send no Sec-Fetch-Site. Other programs may send any origin to the routes of v1.1.6.
            if (!isStrict && origin != "null" && !headers.UserAgent.ToString().StartsWith("Mozilla", StringComparison.Ordinal))
                return null;
        }

        return $"web pages of the origin \"{origin}\" may not send {method}: name that origin in cors_allowed_origins, "
            + "and the method in cors_allowed_methods" + (isOpen ? ". Without credentials, the origin \"*\" allows nothing" : "");
    }
}
