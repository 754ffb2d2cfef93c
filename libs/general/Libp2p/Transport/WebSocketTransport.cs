using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Libp2p.Resolving;

namespace Libp2p.Transport;

/// <summary>WebSocket over TCP, with and without TLS: addresses that end with <c>/ws</c>, <c>/tls/ws</c> or <c>/wss</c>. Firewalls that let only the web pass let it pass.</summary>
/// <param name="certificate">Certificate for listening with TLS; without one, only <c>/ws</c> is listened on.</param>
/// <param name="validation">Decides on certificates of others; null for the rules of the system.</param>
public sealed class WebSocketTransport(X509Certificate2? certificate = null, RemoteCertificateValidationCallback? validation = null) : ITransport
{
    // Maximum number of concurrent upgrades, and of connections that wait to be accepted.
    private const int MaxPending = 64;
    private static readonly TimeSpan UpgradeTimeout = TimeSpan.FromSeconds(15);

    private readonly TcpTransport _tcp = new();

    /// <inheritdoc/>
    public bool CanDial(Multiaddr address) => TryRead(address, out var tcp, out _, out _) && _tcp.CanDial(tcp);

    /// <inheritdoc/>
    public bool CanListen(Multiaddr address) => TryRead(address, out var tcp, out bool tls, out _) && _tcp.CanListen(tcp) && (!tls || certificate is not null);

    /// <inheritdoc/>
    public async Task<RawConnection> DialAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        if (!TryRead(address, out var tcp, out bool tls, out string? name)) throw new ArgumentException($"{address} is no WebSocket address.", nameof(address));
        var raw = await _tcp.DialFromAnyPortAsync(tcp, cancellationToken);
        var stream = raw.Stream;
        try
        {
            string host = name ?? $"{tcp.Ip}";
            if (tls)
            {
                var secured = new SslStream(stream, leaveInnerStreamOpen: false, validation);
                stream = secured;
                await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = host }, cancellationToken);
            }
            await WebSocketHandshake.RequestAsync(stream, host, cancellationToken);
            return raw with { Stream = Open(stream, server: false), Remote = address.WithoutPeer() };
        }
        catch (AuthenticationException e)
        {
            await stream.DisposeAsync();
            throw new TransportException(TransportFailure.Other, $"{address}: the certificate is refused: {e.Message}", e);
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            if (e is IOException) throw new TransportException(TransportFailure.Other, $"{address} does not answer like a WebSocket server: {e.Message}", e);
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task<ITransportListener> ListenAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        if (!TryRead(address, out var tcp, out bool tls, out _)) throw new ArgumentException($"{address} is no WebSocket address.", nameof(address));
        var listener = await _tcp.ListenAsync(tcp, cancellationToken);
        return new Listener(listener, Multiaddr.Join(address.WithoutPeer().Components.Skip(tcp.Components.Count)), tls ? certificate : null);
    }

    /// <summary>Keeps the name of a resolved address, which TLS needs.</summary>
    internal static Multiaddr WithServerName(Multiaddr resolved, Multiaddr named)
    {
        if (!TryRead(resolved, out var tcp, out bool tls, out string? name) || !tls || name is not null) return resolved;
        var first = named.Components[0];
        return AddressResolver.HasName(Multiaddr.Join([first])) && first.Protocol != AddressProtocol.DnsAddr ? Multiaddr.Parse($"{tcp}/tls/sni/{first.Value}/ws") : resolved;
    }

    private static WebSocketStream Open(Stream stream, bool server) =>
        WebSocketStream.Create(WebSocket.CreateFromStream(stream, new WebSocketCreationOptions { IsServer = server }), WebSocketMessageType.Binary, ownsWebSocket: true);

    /// <summary>Takes an address apart: its TCP part, whether TLS is on it, and the server's name for that.</summary>
    private static bool TryRead(Multiaddr address, out Multiaddr tcp, out bool tls, out string? name)
    {
        var parts = address.WithoutPeer().Components.ToList();
        name = address.ValueOf(AddressProtocol.Sni);
        tls = false;
        tcp = address;
        if (parts.Count < 3) return false;
        if (parts[^1].Protocol == AddressProtocol.Wss) tls = true;
        else if (parts[^1].Protocol != AddressProtocol.Ws) return false;
        parts.RemoveAt(parts.Count - 1);
        if (parts[^1].Protocol == AddressProtocol.Sni) parts.RemoveAt(parts.Count - 1);
        if (parts[^1].Protocol == AddressProtocol.Tls)
        {
            tls = true;
            parts.RemoveAt(parts.Count - 1);
        }
        tcp = Multiaddr.Join(parts);
        return tcp.TryGetTcpEndPoint(out _);
    }

    private sealed class Listener : ITransportListener
    {
        private readonly ITransportListener _inner;
        private readonly Multiaddr _suffix;
        private readonly X509Certificate2? _certificate;
        private readonly CancellationTokenSource _stopping = new();
        private readonly Channel<RawConnection> _upgraded = Channel.CreateBounded<RawConnection>(MaxPending);
        private readonly SemaphoreSlim _places = new(MaxPending);
        private readonly Task _running;

        public Listener(ITransportListener inner, Multiaddr suffix, X509Certificate2? certificate)
        {
            _inner = inner;
            _suffix = suffix;
            _certificate = certificate;
            _running = Task.Run(RunAsync);
        }

        public Multiaddr Address => _inner.Address.Encapsulate(_suffix);

        public async Task<RawConnection?> AcceptAsync(CancellationToken cancellationToken) =>
            await _upgraded.Reader.WaitToReadAsync(cancellationToken) && _upgraded.Reader.TryRead(out var connection) ? connection : null;

        private async Task RunAsync()
        {
            try
            {
                while (true)
                {
                    await _places.WaitAsync(_stopping.Token);
                    if (await _inner.AcceptAsync(_stopping.Token) is not { } raw) break;
                    _ = UpgradeAsync(raw);
                }
                _upgraded.Writer.TryComplete();
            }
            catch (OperationCanceledException)
            {
                _upgraded.Writer.TryComplete();
            }
            catch (Exception e)
            {
                // The host reports it.
                _upgraded.Writer.TryComplete(e);
            }
        }

        /// <summary>Upgrades one connection. What fails here is not worth a message: any web client and scanner comes by.</summary>
        private async Task UpgradeAsync(RawConnection raw)
        {
            var stream = raw.Stream;
            using var limit = new CancellationTokenSource(UpgradeTimeout);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, _stopping.Token);
            try
            {
                if (_certificate is not null)
                {
                    var secured = new SslStream(stream, leaveInnerStreamOpen: false);
                    stream = secured;
                    await secured.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = _certificate }, both.Token);
                }
                await WebSocketHandshake.AnswerAsync(stream, both.Token);
                await _upgraded.Writer.WriteAsync(raw with { Stream = Open(stream, server: true), Local = raw.Local.Encapsulate(_suffix), Remote = raw.Remote.Encapsulate(_suffix) }, both.Token);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException or AuthenticationException or ChannelClosedException or SocketException or ObjectDisposedException)
            {
                await stream.DisposeAsync();
            }
            finally
            {
                _places.Release();
            }
        }

        public async ValueTask DisposeAsync()
        {
            await _stopping.CancelAsync();
            await _inner.DisposeAsync();
            await _running;
            while (_upgraded.Reader.TryRead(out var left)) await left.Stream.DisposeAsync();
        }
    }
}
