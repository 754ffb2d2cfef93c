using System.Net;
using Cluster.Model.Configuration;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>Builds the address under which the local content gateway serves a site. It does no I/O.</summary>
internal static class SiteUrlBuilder
{
    /// <summary>Returns the URL of a site's front page; empty if the gateway is off or has no TCP port.</summary>
    /// <param name="gateway">The settings of the gateway; null if it is off.</param>
    /// <param name="name">The name of the site, or the label of a version's host.</param>
    /// <param name="host">The first host of the site; null if it has none.</param>
    public static string Build(ContentApiSection? gateway, string name, string? host)
    {
        if (gateway is null)
            return string.Empty;

        // A site's own host leads here only once the gateway is public. Until then the name under the domain is the one that works.
        var hasDomain = gateway.Domain != ContentApiSection.LocalDomain;
        if (gateway.PublicUrl.Length > 0 && (host is not null || hasDomain))
        {
            var front = new Uri(gateway.PublicUrl);
            return Format(front.Scheme, host ?? $"{name}.{gateway.Domain}", front.Port);
        }

        foreach (var address in gateway.ListenAddresses)
        {
            if (address.TryGetTcpEndPoint(out IPEndPoint? at) && at.Port > 0)
                return Format(gateway.Tls is null ? "http" : "https", $"{name}.{gateway.Domain}", at.Port);
        }

        return string.Empty;
    }

    /// <summary>Returns the URL of a site under its own host, also if the gateway has no public URL yet.</summary>
    public static string BuildOwn(ContentApiSection gateway, string host)
    {
        if (gateway.PublicUrl.Length > 0)
            return Build(gateway, name: string.Empty, host);
        foreach (var address in gateway.ListenAddresses)
        {
            if (address.TryGetTcpEndPoint(out IPEndPoint? at) && at.Port > 0 && !IPAddress.IsLoopback(at.Address))
                return Format(gateway.Tls is null ? "http" : "https", host, at.Port);
        }

        // Readers reach a gateway on loopback only through a proxy, which normally ends TLS.
        return Format("https", host, 443);
    }

    private static string Format(string scheme, string host, int port) => (scheme, port) is ("http", 80) or ("https", 443)
        ? $"{scheme}://{host}/"
        : FormattableString.Invariant($"{scheme}://{host}:{port}/");
}
