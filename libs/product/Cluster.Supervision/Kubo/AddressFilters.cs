using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Libp2p;
using static System.FormattableString;

namespace Cluster.Supervision;

/// <summary>
/// Adapts the filters of Kubo's <c>server</c> profile to a cluster. They keep Kubo from dialing the private addresses that nodes of the
/// public network announce, which hosting providers report as a port scan. But members often reach each other at such addresses.
/// </summary>
/// <param name="interfaces">The addresses of this machine, each with the prefix length of its subnet.</param>
public sealed class AddressFilters(IReadOnlyList<(IPAddress Address, int PrefixLength)> interfaces)
{
    /// <summary>Whether the machine has a public IPv4 address. If not, it is behind a NAT, in a home network or a private cloud.</summary>
    public bool IsExposed { get; } = interfaces.Any(static local =>
        local.Address.AddressFamily == AddressFamily.InterNetwork && Multiaddr.Parse($"/ip4/{local.Address}").IsPublic);

    public static AddressFilters FromMachine() => new(
    [
        .. NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(static adapter => adapter.GetIPProperties().UnicastAddresses)
            .Where(static unicast => !IPAddress.IsLoopback(unicast.Address) && !unicast.Address.IsIPv6LinkLocal)
            .Select(static unicast => (unicast.Address, unicast.PrefixLength)),
    ]);

    /// <summary>
    /// Returns filters that let the machine's own networks through. An exposed machine opens only its subnets, because it would send
    /// everything else to its provider. Behind a NAT the whole range is opened, since members may be in its other subnets.
    /// </summary>
    public IEnumerable<string> OpenOwnNetworks(IEnumerable<string> filters) => filters.SelectMany(filter =>
        filter.Split('/') is ["", "ip4" or "ip6", var ip, "ipcidr", var bits] && IPNetwork.TryParse($"{ip}/{bits}", out var range)
            ? Open(range).Select(Format)
            : [filter]);

    private static string Format(IPNetwork range)
    {
        var protocol = range.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? "ip4" : "ip6";
        return Invariant($"/{protocol}/{range.BaseAddress}/ipcidr/{range.PrefixLength}");
    }

    /// <summary>Returns the parts of a range that stay filtered, by halving it until each part is all open or all closed.</summary>
    private IEnumerable<IPNetwork> Open(IPNetwork range)
    {
        var inside = interfaces.Where(local => range.Contains(local.Address)).ToList();
        if (inside.Count == 0)
            return [range];
        if (!IsExposed || inside.Exists(local => local.PrefixLength <= range.PrefixLength))
            return [];
        var upper = range.BaseAddress.GetAddressBytes();
        upper[range.PrefixLength / 8] |= (byte)(0x80 >> (range.PrefixLength % 8));
        return [.. Open(new(range.BaseAddress, range.PrefixLength + 1)), .. Open(new(new IPAddress(upper), range.PrefixLength + 1))];
    }
}
