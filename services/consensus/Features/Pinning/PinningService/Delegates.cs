using System.Net;
using System.Net.Sockets;
using Libp2p;

namespace Cluster.Consensus.PinningService;

/// <summary>Chooses the addresses at which users can connect to the IPFS daemons that hold their content.</summary>
internal static class Delegates
{
    /// <summary>Most addresses that the specification allows.</summary>
    internal const int MaxCount = 20;

    /// <summary>
    /// Public addresses; when there are none, those of the local network, and of this machine in the last resort: the specification wants at
    /// least one, and a cluster in a local network serves users there.
    /// </summary>
    internal static IReadOnlyList<string> Choose(IEnumerable<string> addresses)
    {
        var byReach = addresses.Distinct().Select(static address => (Address: address, Reach: ReachOf(address))).Where(static entry => entry.Reach >= 0)
            .GroupBy(static entry => entry.Reach).MaxBy(static group => group.Key);
        return byReach is null ? [] : [.. byReach.Select(static entry => entry.Address).Take(MaxCount)];
    }

    private static int ReachOf(string text)
    {
        if (!Multiaddr.TryParse(text, out var address, out _) || address!.PeerId is null)
            return -1;
        var parts = text.Split('/', 4);
        if (parts[1] is "dns" or "dns4" or "dns6" or "dnsaddr")
            return 2;
        if (parts[1] is not ("ip4" or "ip6") || !IPAddress.TryParse(parts[2], out var ip) || ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any))
            return -1;
        if (IPAddress.IsLoopback(ip))
            return 0;
        return IsLocal(ip) ? 1 : 2;
    }

    private static bool IsLocal(IPAddress ip)
    {
        if (ip.AddressFamily == AddressFamily.InterNetworkV6)
            return ip.IsIPv6LinkLocal || ip.IsIPv6UniqueLocal || ip.IsIPv6SiteLocal;
        var bytes = ip.GetAddressBytes();
        return bytes[0] == 10 || (bytes[0] == 172 && bytes[1] is >= 16 and < 32) || (bytes[0] == 192 && bytes[1] == 168)
            || (bytes[0] == 169 && bytes[1] == 254) || (bytes[0] == 100 && bytes[1] is >= 64 and < 128);
    }
}
