using System.Globalization;
using System.Net;

namespace Cluster.Outgoing;

/// <summary>Decides which hosts are reached without a proxy: this machine, and those that <c>NO_PROXY</c> names.</summary>
internal static class ProxyExclusions
{
    /// <param name="list">Domains, addresses and networks, with commas. An entry that is none of them matches nothing.</param>
    /// <param name="host">A name or an address, without brackets.</param>
    /// <param name="port">The port of the request.</param>
    public static bool Contains(string list, string host, int port)
    {
        var address = IPAddress.TryParse(host, out var parsed) ? parsed : null;
        return Matches("localhost", host, address, port) || (address is not null && IPAddress.IsLoopback(address))
            || list.Split([',', ' '], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Any(entry => Matches(entry, host.TrimEnd('.'), address, port));
    }

    private static bool Matches(string entry, string host, IPAddress? address, int port)
    {
        if (entry == "*")
            return true;
        if (IPNetwork.TryParse(entry, out var network))
            return address is not null && network.Contains(address);
        if (IPEndPoint.TryParse(entry, out var endPoint))
            return endPoint.Address.Equals(address) && (endPoint.Port == 0 || endPoint.Port == port);
        var parts = entry.Split(':', 2);
        if (address is not null || (parts is [_, var wanted] && wanted != port.ToString(CultureInfo.InvariantCulture)))
            return false;
        var domain = parts[0].TrimStart('*').Trim('.');
        return domain.Length > 0 && $".{host}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase);
    }
}
