using System.Net;
using Libp2p;
using static System.FormattableString;

namespace Cluster.Service.Setup;

/// <summary>Parses the values of <c>invite --address</c>.</summary>
internal static class InviteAddress
{
    /// <summary>Returns the multiaddress of a host name or an IP address, each with an optional port, or of a multiaddress.</summary>
    /// <param name="text">The value.</param>
    /// <param name="defaultPort">The port on which the peer listens.</param>
    /// <returns>The address without a peer ID; null if no other machine could dial it.</returns>
    public static Multiaddr? Parse(string text, int defaultPort)
    {
        if (text.StartsWith('/'))
        {
            return Multiaddr.TryParse(text, out var given, out _) && given.WithoutPeer() is { IsUnspecified: false } bare
                && bare.Components is [_, { Protocol.Name: "tcp", Value: not "0" }, ..]
                ? bare
                : null;
        }

        // Without brackets, the last group of an IPv6 address is no port.
        var authority = IPAddress.TryParse(text, out _) && text.Contains(':') && !text.StartsWith('[') ? $"[{text}]" : text;
        var isPlain = text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or ':' or '[' or ']');
        if (!isPlain || !Uri.TryCreate("tcp://" + authority, UriKind.Absolute, out var uri) || uri.Port == 0)
            return null;
        var protocol = uri.HostNameType switch
        {
            // Uri reads "9096" and "203.0.113" as other addresses, and "203.0.113.256" as a name.
            UriHostNameType.IPv4 when text.Split(':')[0] == uri.Host => "ip4",
            UriHostNameType.IPv6 => "ip6",
            UriHostNameType.Dns when !uri.Host.All(static c => char.IsAsciiDigit(c) || c == '.') => "dns",
            _ => null,
        };
        var port = uri.Port < 0 ? defaultPort : uri.Port;
        return protocol is null ? null : Parse(Invariant($"/{protocol}/{uri.Host.Trim('[', ']')}/tcp/{port}"), port);
    }
}
