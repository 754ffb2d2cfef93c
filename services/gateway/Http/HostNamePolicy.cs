using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Gateway.Http;

/// <summary>
/// Protects an API without credentials from DNS rebinding. A web page can point its own name at the peer, and its requests then count as
/// those of the same origin. Only the header <c>Host</c> still has that name.
/// </summary>
/// <param name="hosts">The names of this peer.</param>
/// <param name="endpoints">The addresses on which the API listens.</param>
internal sealed class HostNamePolicy(IReadOnlyList<string> hosts, IReadOnlyList<EndPoint> endpoints)
{
    /// <summary>Returns the reason for a 403, or null.</summary>
    /// <param name="headers">The headers of a request that has needed no credentials.</param>
    /// <param name="connection">Its connection.</param>
    /// <param name="isStrict">Whether programs need a known name on every address.</param>
    public string? Check(IHeaderDictionary headers, IHttpConnectionFeature? connection, bool isStrict)
    {
        var name = new HostString(headers.Host.ToString()).Host;
        return IsKnown(name) || !(isStrict || IsBrowser(headers) || IsLoopback(connection))
            ? null
            : $"\"{name}\" is not a known name of this peer: add it to api.restapi.console.hosts, or require credentials";
    }

    /// <summary>A page can forge or suppress most of these headers, so they decide only where programs use names too.</summary>
    private static bool IsBrowser(IHeaderDictionary headers)
    {
        // The fetch of Node.js sends Sec-Fetch-Mode and accepts the language "*". PowerShell and crawlers call themselves Mozilla.
        var agent = headers.UserAgent.ToString();
        return headers.ContainsKey("Sec-Fetch-Site") || headers.Referer.Count > 0 || headers.AcceptLanguage.ToString() is not ("" or "*")
            || headers.Origin == "null" || WebPagePolicy.IsSameOrigin(headers)
            || (agent.StartsWith("Mozilla", StringComparison.Ordinal) && !agent.Contains("PowerShell", StringComparison.Ordinal)
                && !agent.Contains("compatible;", StringComparison.Ordinal));
    }

    private bool IsKnown(string name) => !name.Contains('.', StringComparison.Ordinal) || IPAddress.TryParse(name, out _)
        || hosts.Contains(name.TrimEnd('.'), StringComparer.OrdinalIgnoreCase);

    /// <summary>A listener on all addresses also takes connections over loopback, but it is meant for programs that use names.</summary>
    private bool IsLoopback(IHttpConnectionFeature? connection) => endpoints.OfType<IPEndPoint>().Any(own =>
        IPAddress.IsLoopback(own.Address) && own.Address.Equals(connection?.LocalIpAddress)
        && (own.Port == 0 || own.Port == connection!.LocalPort));
}
