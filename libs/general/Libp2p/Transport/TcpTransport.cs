using System.Net;
using System.Net.Sockets;

namespace Libp2p.Transport;

/// <summary>TCP over IPv4 and IPv6. Dials from the port it listens on, if possible.</summary>
public sealed class TcpTransport : ITransport
{
    private const int Backlog = 512;
    private static readonly TimeSpan ExhaustedPause = TimeSpan.FromMilliseconds(200);

    private readonly ListenPorts _ports = new();

    /// <inheritdoc/>
    public bool CanDial(Multiaddr address) => address.TryGetTcpEndPoint(out IPEndPoint? endPoint) && endPoint.Port != 0;

    /// <inheritdoc/>
    public bool CanListen(Multiaddr address) => address.TryGetTcpEndPoint(out _);

    /// <inheritdoc/>
    public async Task<RawConnection> DialAsync(Multiaddr address, CancellationToken cancellationToken) =>
        await DialFromListenPortAsync(address, cancellationToken) ?? await DialFromAnyPortAsync(address, cancellationToken);

    /// <inheritdoc/>
    public Task<RawConnection> DialFromAnyPortAsync(Multiaddr address, CancellationToken cancellationToken) => DialAsync(address, static (_, _) => { }, cancellationToken);

    /// <inheritdoc/>
    public Task<RawConnection> DialFromPortAsync(Multiaddr address, int port, CancellationToken cancellationToken) => DialAsync(
        address,
        (socket, remote) =>
        {
            // Several addresses of a peer are dialled from one port.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.Bind(new IPEndPoint(remote.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, port));
        },
        cancellationToken);

    /// <summary>Connects from the port of a listener; null if that is not possible, for instance because such a connection to the peer exists.</summary>
    private async Task<RawConnection?> DialFromListenPortAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        bool bound = false;
        try
        {
            var connection = await DialAsync(address, (socket, remote) => bound = _ports.TryBind(socket, remote), cancellationToken);
            return connection with { FromListenPort = bound };
        }
        catch (TransportException e) when (e.Failure == TransportFailure.AddressUnavailable)
        {
            return null;
        }
    }

    private static async Task<RawConnection> DialAsync(Multiaddr address, Action<Socket, IPEndPoint> bind, CancellationToken cancellationToken)
    {
        if (!address.TryGetTcpEndPoint(out IPEndPoint? endPoint)) throw new ArgumentException($"{address} is no TCP address.", nameof(address));
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            bind(socket, endPoint);
            await socket.ConnectAsync(endPoint, cancellationToken);
            return Wrap(socket);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw Explain(e, address);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public Task<ITransportListener> ListenAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        if (!address.TryGetTcpEndPoint(out IPEndPoint? endPoint)) throw new ArgumentException($"{address} is no TCP address.", nameof(address));
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // 0.0.0.0 has a listener of its own, so :: accepts IPv6 only.
            if (endPoint.AddressFamily == AddressFamily.InterNetworkV6) socket.DualMode = false;
            socket.Bind(endPoint);
            socket.Listen(Backlog);
            _ports.Add(socket);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw Explain(e, address);
        }
        return Task.FromResult<ITransportListener>(new Listener(socket, _ports));
    }

    private static RawConnection Wrap(Socket socket)
    {
        TcpLink.LimitUnsentBytes(socket, isFast: false);
        return new(
            new NetworkStream(socket, ownsSocket: true),
            Multiaddr.FromEndPoint((IPEndPoint)socket.LocalEndPoint!),
            Multiaddr.FromEndPoint((IPEndPoint)socket.RemoteEndPoint!))
        {
            ReadCounters = () => TcpLink.ReadCounters(socket),
            OnSpeedChanged = isFast => TcpLink.LimitUnsentBytes(socket, isFast),
        };
    }

    private static TransportException Explain(SocketException e, Multiaddr address) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => new(TransportFailure.Refused, $"{address} refused the connection: nothing listens there.", e),
        SocketError.HostUnreachable or SocketError.NetworkUnreachable or SocketError.NetworkDown or SocketError.HostDown =>
            new(TransportFailure.Unreachable, $"{address} cannot be reached: no route leads there.", e),
        SocketError.TimedOut => new(TransportFailure.TimedOut, $"{address} did not answer in time.", e),
        SocketError.AddressAlreadyInUse => new(TransportFailure.AddressUnavailable, $"{address} is in use by another program.", e),
        SocketError.AddressNotAvailable => new(TransportFailure.AddressUnavailable, $"{address} is no address of this machine.", e),
        SocketError.AccessDenied => new(TransportFailure.AddressUnavailable, $"{address} may not be used without further privileges.", e),
        _ => new(TransportFailure.Other, $"{address}: {e.Message}", e),
    };

    /// <summary>
    /// Accepts the next connection; null after the listener was closed. Connections that were closed while queued are skipped. When the
    /// system lacks descriptors, memory or a network, it retries: the kernel keeps the queued connections and gives no signal.
    /// </summary>
    internal static async Task<Socket?> NextAsync(Func<CancellationToken, ValueTask<Socket>> accept, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await accept(cancellationToken);
            }
            catch (ObjectDisposedException)
            {
                return null;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.OperationAborted)
            {
                return null;
            }
            catch (SocketException e) when (e.SocketErrorCode is not (SocketError.NotSocket or SocketError.InvalidArgument))
            {
                if (e.SocketErrorCode is not (SocketError.ConnectionReset or SocketError.ConnectionAborted)) await Task.Delay(ExhaustedPause, cancellationToken);
            }
        }
    }

    private sealed class Listener(Socket socket, ListenPorts ports) : ITransportListener
    {
        private readonly IPEndPoint _endPoint = (IPEndPoint)socket.LocalEndPoint!;

        public Multiaddr Address => Multiaddr.FromEndPoint(_endPoint);

        public async Task<RawConnection?> AcceptAsync(CancellationToken cancellationToken)
        {
            while (await NextAsync(socket.AcceptAsync, cancellationToken) is { } connection)
            {
                try
                {
                    connection.NoDelay = true;
                    return Wrap(connection);
                }
                catch (Exception e) when (e is SocketException or NullReferenceException or ObjectDisposedException)
                {
                    // It was reset between the handshake and here; the next one is due.
                    connection.Dispose();
                }
            }
            return null;
        }

        public ValueTask DisposeAsync()
        {
            ports.Remove(_endPoint);
            socket.Dispose();
            return default;
        }
    }
}
