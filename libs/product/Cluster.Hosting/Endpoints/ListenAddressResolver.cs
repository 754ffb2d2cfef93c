using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Libp2p;

namespace Cluster.Hosting;

/// <summary>Resolves the listen addresses of HTTP servers.</summary>
public static class ListenAddressResolver
{
    /// <summary>Resolves an address of the form <c>/ip4|ip6|dns|dns4|dns6/…/tcp/…</c> or <c>/unix/…</c>.</summary>
    /// <exception cref="IOException">The address has another form, or its name does not resolve.</exception>
    public static async Task<IReadOnlyList<EndPoint>> ResolveAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(address);
        var text = address.ToString();
        if (text.StartsWith("/unix/", StringComparison.Ordinal))
            return [new UnixDomainSocketEndPoint(text["/unix".Length..])];
        if (text.Split('/') is not ["", var kind, var host, "tcp", var portText, ..] || !ushort.TryParse(portText, CultureInfo.InvariantCulture, out var port))
            throw NotSupported();
        switch (kind)
        {
            case "ip4" or "ip6" when IPAddress.TryParse(host, out var ip):
                return [new IPEndPoint(ip, port)];
            case "dns" or "dns4" or "dns6":
                var family = kind switch { "dns4" => AddressFamily.InterNetwork, "dns6" => AddressFamily.InterNetworkV6, _ => AddressFamily.Unspecified };
                try
                {
                    return [.. (await Dns.GetHostAddressesAsync(host, family, cancellationToken)).Select(ip => new IPEndPoint(ip, port))];
                }
                catch (SocketException error)
                {
                    throw new IOException($"cannot listen on {text}: {error.Message}", error);
                }

            default:
                throw NotSupported();
        }

        IOException NotSupported() => new($"cannot listen on {text}: only TCP and Unix socket addresses are supported");
    }
}
