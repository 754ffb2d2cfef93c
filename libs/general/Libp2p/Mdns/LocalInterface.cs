using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Libp2p.Mdns;

/// <summary>An interface of this machine.</summary>
/// <param name="Index">Its number.</param>
/// <param name="Addresses">Its addresses.</param>
internal sealed record LocalInterface(int Index, IReadOnlyList<IPAddress> Addresses)
{
    public bool IsLoopback => Addresses.Any(IPAddress.IsLoopback);

    /// <summary>Returns the interfaces that are up.</summary>
    public static IReadOnlyList<LocalInterface> All()
    {
        var found = new List<LocalInterface>();
        foreach (var network in NetworkInterface.GetAllNetworkInterfaces())
        {
            // Linux reports the status of loopback as unknown.
            if (network.OperationalStatus is not (OperationalStatus.Up or OperationalStatus.Unknown)) continue;
            var properties = network.GetIPProperties();
            IPAddress[] addresses = [.. properties.UnicastAddresses.Select(u => WithoutZone(u.Address))];
            if (addresses.Length > 0) found.Add(new LocalInterface(Number(properties), addresses));
        }
        return found;
    }

    /// <summary>
    /// Selects the interfaces on which a host can be reached at its addresses. A host that listens on loopback alone does not show up in the network, and one
    /// that others can reach has no use for loopback.
    /// </summary>
    public static IReadOnlyList<LocalInterface> ReachedAt(IReadOnlyList<LocalInterface> all, IReadOnlyList<Multiaddr> listening)
    {
        bool local = listening.All(address => address.IsLoopback);
        return [.. all.Where(i => i.IsLoopback == local && listening.Any(address => address.IsUnspecified || (address.Ip is { } ip && i.Addresses.Contains(WithoutZone(ip)))))];
    }

    private static int Number(IPInterfaceProperties properties)
    {
        try
        {
            return properties.GetIPv4Properties().Index;
        }
        catch (NetworkInformationException)
        {
            return properties.GetIPv6Properties().Index;
        }
    }

    private static IPAddress WithoutZone(IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6 ? new IPAddress(address.GetAddressBytes()) : address;
}
