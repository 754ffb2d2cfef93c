using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Libp2p.Hosting;

/// <summary>Source of addresses that are neither listened on nor observed.</summary>
internal enum AddressSource
{
    /// <summary>Ports that a router forwards.</summary>
    PortMapping,

    /// <summary>Places at relays.</summary>
    Relay,
}

/// <summary>The host's own addresses: listened on, observed by others, and announced.</summary>
internal sealed class HostAddresses(HostOptions options)
{
    // Behind some routers every connection gets another outer port; more addresses than this do not help others.
    private const int MaxObserved = 3;

    private readonly Lock _gate = new();
    private readonly Dictionary<PeerConnection, Multiaddr> _observed = [];
    private readonly Dictionary<PeerConnection, IPAddress> _outer = [];
    private IReadOnlyList<Multiaddr> _listening = [];
    private readonly Dictionary<AddressSource, IReadOnlyList<Multiaddr>> _further = [];

    public IReadOnlyList<Multiaddr> Listening
    {
        get => Volatile.Read(ref _listening);
        set => Volatile.Write(ref _listening, value);
    }

    /// <summary>
    /// The public IP addresses of outbound connections whose port numbers the routers on the way keep. A connection from any other port gets the same number
    /// outside then.
    /// </summary>
    public IReadOnlyList<IPAddress> PortKeeping
    {
        get
        {
            lock (_gate) return [.. _outer.Values.Distinct()];
        }
    }

    /// <summary>
    /// Notes the address at which the other end of a connection sees this host, until the connection ends. Believed only of connections that use a port
    /// which is listened on: no other port accepts connections.
    /// </summary>
    /// <returns>Whether the announced addresses change.</returns>
    public bool Observe(PeerConnection connection, Multiaddr address)
    {
        if (!connection.IsInbound && !connection.IsRelayed && address.IsPublic && address.TryGetTcpEndPoint(out var outer)
            && connection.LocalAddress.TryGetTcpEndPoint(out var inner) && inner.Port == outer.Port)
        {
            lock (_gate) _outer[connection] = outer.Address;
        }
        if (!address.TryGetTcpEndPoint(out _) || address.IsLoopback || address.IsUnspecified || address.IsIp6LinkLocal) return false;
        if (!IsOwn(connection.LocalAddress) || IsOwn(address)) return false;
        return Change(() => _observed[connection] = address);
    }

    /// <summary>Removes what was observed of a connection that has ended.</summary>
    /// <returns>Whether the announced addresses change.</returns>
    public bool Forget(PeerConnection connection) => Change(() =>
    {
        _outer.Remove(connection);
        _observed.Remove(connection);
    });

    /// <summary>Sets the addresses from another source.</summary>
    /// <returns>Whether the announced addresses change.</returns>
    public bool Set(AddressSource source, IReadOnlyList<Multiaddr> addresses)
    {
        lock (_gate)
        {
            bool changed = !_further.GetValueOrDefault(source, []).SequenceEqual(addresses);
            _further[source] = addresses;
            return changed;
        }
    }

    private bool Change(Action change)
    {
        lock (_gate)
        {
            var before = Observed();
            change();
            return !before.SequenceEqual(Observed());
        }
    }

    /// <summary>The observed addresses, those first that most machines have seen.</summary>
    private Multiaddr[] Observed() =>
    [
        .. _observed.GroupBy(o => o.Value, o => o.Key.RemoteAddress.Ip).OrderByDescending(seen => seen.Distinct().Count())
            .ThenBy(seen => seen.Key.ToString(), StringComparer.Ordinal).Take(MaxObserved).Select(seen => seen.Key),
    ];

    /// <summary>
    /// Whether this host listens on the address. Machines share addresses such as 172.17.0.1 (Docker): at one that another peer announces, this
    /// host itself may answer.
    /// </summary>
    public bool IsOwn(Multiaddr address)
    {
        if (Listening.Contains(address)) return true;
        if (!address.TryGetTcpEndPoint(out var endPoint)) return false;
        return Listening.Any(own => own.IsUnspecified && own.TryGetTcpEndPoint(out var listened) && listened.Port == endPoint.Port
            && listened.AddressFamily == endPoint.AddressFamily && (IPAddress.IsLoopback(endPoint.Address) || LocalAddresses(endPoint.AddressFamily).Contains(endPoint.Address)));
    }

    /// <summary>Returns the announced addresses.</summary>
    public IReadOnlyList<Multiaddr> Announced()
    {
        IEnumerable<Multiaddr> all = options.Announce;
        if (options.Announce.Count == 0)
        {
            lock (_gate) all = [.. Expanded(), .. Observed(), .. _further.OrderBy(f => f.Key).SelectMany(f => f.Value)];
        }
        return [.. all.Select(a => a.WithoutPeer()).Where(a => !IsHidden(a)).Distinct()];
    }

    private bool IsHidden(Multiaddr address) => options.NoAnnounce.Any(rule => Matches(rule, address));

    /// <summary>Whether a rule covers an address: the same address, or a network (<c>/ip4/…/ipcidr/…</c>) that it lies in.</summary>
    internal static bool Matches(Multiaddr rule, Multiaddr address)
    {
        if (rule.ValueOf(AddressProtocol.IpCidr) is not { } bits || rule.Ip is not { } network) return rule.WithoutPeer() == address.WithoutPeer();
        if (address.Ip is not { } ip || ip.AddressFamily != network.AddressFamily) return false;
        int length = int.Parse(bits, System.Globalization.CultureInfo.InvariantCulture);
        byte[] a = ip.GetAddressBytes(), b = network.GetAddressBytes();
        if (length > 8 * a.Length) return false;
        for (int i = 0; i < length; i++)
        {
            int mask = 0x80 >> (i % 8);
            if ((a[i / 8] & mask) != (b[i / 8] & mask)) return false;
        }
        return true;
    }

    // 0.0.0.0 and :: stand for all addresses of the machine.
    private IEnumerable<Multiaddr> Expanded()
    {
        foreach (var address in Listening)
        {
            if (!address.IsUnspecified || !address.TryGetTcpEndPoint(out var endPoint))
            {
                yield return address;
                continue;
            }
            foreach (var ip in LocalAddresses(endPoint.AddressFamily)) yield return Multiaddr.FromEndPoint(new IPEndPoint(ip, endPoint.Port));
        }
    }

    private static IEnumerable<IPAddress> LocalAddresses(AddressFamily family) =>
        NetworkInterface.GetAllNetworkInterfaces()
            // Linux reports the status of loopback as unknown.
            .Where(n => n.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
            .SelectMany(n => n.GetIPProperties().UnicastAddresses)
            .Select(u => u.Address)
            .Where(a => a.AddressFamily == family && !a.IsIPv6LinkLocal);
}
