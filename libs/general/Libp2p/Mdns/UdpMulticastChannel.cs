using System.Net;
using System.Net.Sockets;

namespace Libp2p.Mdns;

/// <summary>One group over UDP, on given interfaces. The port is shared with other programs of this machine.</summary>
public sealed class UdpMulticastChannel : IMulticastChannel
{
    private readonly Socket _socket;
    private readonly IPEndPoint _group;
    private readonly IReadOnlyList<IPAddress> _interfaces;
    private readonly Func<IPAddress, bool> _leads;

    private UdpMulticastChannel(Socket socket, IPEndPoint group, IReadOnlyList<IPAddress> interfaces, Func<IPAddress, bool>? leads = null)
    {
        _leads = leads ?? (static _ => true);
        _socket = socket;
        _group = group;
        _interfaces = interfaces;
    }

    /// <summary>Joins a group.</summary>
    /// <param name="group">The group and its port.</param>
    /// <param name="interfaces">Local addresses of the interfaces to use, those of the group's family; none for the system's choice.</param>
    /// <exception cref="SocketException">The group cannot be joined, for instance because the machine has no such network.</exception>
    public static UdpMulticastChannel Join(IPEndPoint group, IReadOnlyList<IPAddress> interfaces)
    {
        IPAddress[] own = [.. interfaces.Where(address => address.AddressFamily == group.AddressFamily)];
        var socket = new Socket(group.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            bool four = group.AddressFamily == AddressFamily.InterNetwork;
            if (!four) socket.DualMode = false;
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.Bind(new IPEndPoint(four ? IPAddress.Any : IPAddress.IPv6Any, group.Port));
            var level = four ? SocketOptionLevel.IP : SocketOptionLevel.IPv6;
            // Loopback reaches other programs on this machine; the TTL of 1 keeps packets in the local network.
            socket.SetSocketOption(level, SocketOptionName.MulticastLoopback, true);
            socket.SetSocketOption(level, SocketOptionName.MulticastTimeToLive, 1);
            if (!four) socket.SetSocketOption(level, SocketOptionName.AddMembership, new IPv6MulticastOption(group.Address));
            else if (own.Length == 0) socket.SetSocketOption(level, SocketOptionName.AddMembership, new MulticastOption(group.Address));
            foreach (var address in own)
            {
                if (four) socket.SetSocketOption(level, SocketOptionName.AddMembership, new MulticastOption(group.Address, address));
            }
            return new UdpMulticastChannel(socket, group, four ? own : []);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Joins a group on one interface: only its packets are received.</summary>
    /// <param name="group">The group and its port.</param>
    /// <param name="on">The interface.</param>
    /// <param name="others">The other interfaces, whose addresses are not announced there.</param>
    /// <exception cref="SocketException">The group cannot be joined.</exception>
    internal static UdpMulticastChannel Join(IPEndPoint group, LocalInterface on, IReadOnlyList<LocalInterface> others)
    {
        bool four = group.AddressFamily == AddressFamily.InterNetwork;
        var socket = new Socket(group.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            if (!four) socket.DualMode = false;
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.Bind(new IPEndPoint(four ? IPAddress.Any : IPAddress.IPv6Any, group.Port));
            // Linux otherwise delivers the packets of all groups that any program has joined on any interface.
            if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(four ? 0 : 41, four ? 49 : 29, BitConverter.GetBytes(0));
            var level = four ? SocketOptionLevel.IP : SocketOptionLevel.IPv6;
            socket.SetSocketOption(level, SocketOptionName.MulticastLoopback, true);
            socket.SetSocketOption(level, SocketOptionName.MulticastTimeToLive, 1);
            if (four)
            {
                var address = on.Addresses.First(a => a.AddressFamily == AddressFamily.InterNetwork);
                socket.SetSocketOption(level, SocketOptionName.AddMembership, new MulticastOption(group.Address, address));
                socket.SetSocketOption(level, SocketOptionName.MulticastInterface, address.GetAddressBytes());
            }
            else
            {
                socket.SetSocketOption(level, SocketOptionName.AddMembership, new IPv6MulticastOption(group.Address, on.Index));
                socket.SetSocketOption(level, SocketOptionName.MulticastInterface, on.Index);
            }
            HashSet<IPAddress> elsewhere = [.. others.SelectMany(i => i.Addresses).Except(on.Addresses)];
            return new UdpMulticastChannel(socket, group, [], address => !elsewhere.Contains(address));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public bool Leads(IPAddress address) => _leads(address);

    /// <inheritdoc/>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> packet, IPEndPoint? to, CancellationToken cancellationToken)
    {
        if (to is not null || _interfaces.Count == 0)
        {
            await _socket.SendToAsync(packet, SocketFlags.None, to ?? _group, cancellationToken);
            return;
        }
        foreach (var address in _interfaces)
        {
            _socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.MulticastInterface, address.GetAddressBytes());
            await _socket.SendToAsync(packet, SocketFlags.None, _group, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<(int Length, IPEndPoint From)> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var received = await _socket.ReceiveFromAsync(buffer, SocketFlags.None, new IPEndPoint(_group.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0), cancellationToken);
        return (received.ReceivedBytes, (IPEndPoint)received.RemoteEndPoint);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _socket.Dispose();
        return default;
    }
}
