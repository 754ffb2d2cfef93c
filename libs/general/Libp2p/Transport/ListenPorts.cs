using System.Net;
using System.Net.Sockets;

namespace Libp2p.Transport;

/// <summary>
/// Lets outbound connections leave from a port that is listened on (<c>SO_REUSEPORT</c>). A router then maps both to the same outer port, and what other
/// peers observe of such a connection is an address at which this host can be reached.
/// </summary>
internal sealed class ListenPorts
{
    // Of Linux, on the processors that .NET supports.
    private const int SolSocket = 1;
    private const int SoReusePort = 15;

    private readonly Lock _lock = new();
    private readonly List<IPEndPoint> _listening = [];

    /// <summary>
    /// Shares the port of a listener with outbound connections. Called after it was bound: so two programs that listen on one port still get an error.
    /// </summary>
    public void Add(Socket listener)
    {
        if (!OperatingSystem.IsLinux()) return;
        Share(listener);
        lock (_lock) _listening.Add((IPEndPoint)listener.LocalEndPoint!);
    }

    public void Remove(IPEndPoint endPoint)
    {
        lock (_lock) _listening.Remove(endPoint);
    }

    /// <summary>Binds a socket to the port of the listener that a response from there would reach.</summary>
    /// <returns>Whether there is one.</returns>
    /// <exception cref="SocketException">The port cannot be shared.</exception>
    public bool TryBind(Socket socket, IPEndPoint remote)
    {
        IPEndPoint[] candidates;
        lock (_lock) candidates = [.. _listening.Where(own => own.AddressFamily == remote.AddressFamily)];
        if (candidates.Length == 0) return false;
        var own = candidates.FirstOrDefault(candidate => IsUnspecified(candidate.Address));
        if (own is null)
        {
            var source = SourceFor(remote);
            own = candidates.FirstOrDefault(candidate => candidate.Address.Equals(source))
                ?? candidates.FirstOrDefault(candidate => IPAddress.IsLoopback(candidate.Address) && IPAddress.IsLoopback(remote.Address));
        }
        if (own is null) return false;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        Share(socket);
        socket.Bind(own);
        return true;
    }

    private static bool IsUnspecified(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static void Share(Socket socket) => socket.SetRawSocketOption(SolSocket, SoReusePort, BitConverter.GetBytes(1));

    /// <summary>The local address that the system would use. Connecting a UDP socket sends nothing.</summary>
    private static IPAddress? SourceFor(IPEndPoint remote)
    {
        using var probe = new Socket(remote.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            probe.Connect(remote);
            return ((IPEndPoint)probe.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            // No route leads there, as the connection itself will report.
            return null;
        }
    }
}
