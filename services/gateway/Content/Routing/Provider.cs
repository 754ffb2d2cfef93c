using System.Globalization;
using Libp2p;

namespace Cluster.Gateway.Content.Routing;

/// <summary>A node from which a client can fetch a CID.</summary>
/// <param name="Id">Its peer ID.</param>
/// <param name="Protocol">The name of its transfer protocol.</param>
/// <param name="Addresses">Its addresses, which may be unknown.</param>
public sealed record Provider(string Id, string Protocol, IReadOnlyList<Multiaddr> Addresses)
{
    public const string Bitswap = "transport-bitswap";
    public const string Http = "transport-ipfs-gateway-http";

    /// <summary>Describes an IPFS daemon. Its private addresses are not revealed to a caller from outside.</summary>
    public static Provider ForDaemon(string id, IEnumerable<string> addresses, bool isCallerPrivate) => new(
        id,
        Bitswap,
        [
            .. addresses.Select(static text => Multiaddr.TryParse(text, out var address, out _) ? address : null).OfType<Multiaddr>()
                .Where(address => isCallerPrivate || address.IsPublic),
        ]);

    /// <summary>Describes the content gateway at a URL.</summary>
    public static Provider ForGateway(PeerId id, Uri url)
    {
        var kind = url.HostNameType switch
        {
            UriHostNameType.IPv4 => "ip4",
            UriHostNameType.IPv6 => "ip6",
            _ => "dns",
        };
        var security = url.Scheme == Uri.UriSchemeHttps ? "/tls" : "";
        var address = string.Create(CultureInfo.InvariantCulture, $"/{kind}/{url.IdnHost}/tcp/{url.Port}{security}/http");
        return new Provider(id.ToString(), Http, [Multiaddr.Parse(address)]);
    }
}
