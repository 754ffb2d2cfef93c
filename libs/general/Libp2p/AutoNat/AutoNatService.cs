using System.Net;
using Libp2p.Hosting;
using Libp2p.Transport;

namespace Libp2p.AutoNat;

/// <summary>
/// Tells other peers whether they can be reached from outside, by dialling them back (AutoNAT, version 1). go-libp2p serves the DHT and relays only after
/// others have confirmed this.
/// </summary>
/// <remarks>
/// Dials nothing but the IP address from which the request came, and only if that is a public one and not shared with this host. A failed attempt always
/// takes the whole time, so that it is of no use for scanning ports.
/// </remarks>
public sealed class AutoNatService : IDisposable
{
    /// <summary>Name of the protocol.</summary>
    public const string Protocol = "/libp2p/autonat/1.0.0";

    private const int MaxMessage = 4096;
    private const int MaxAddresses = 16;
    private const int MaxDials = 30;
    private const int MaxDialsPerPeer = 3;
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(15);

    private readonly Libp2pHost _host;
    private readonly Lock _lock = new();
    private readonly Queue<(DateTimeOffset At, PeerId Peer)> _dials = new();

    /// <summary>Registers on a host.</summary>
    public AutoNatService(Libp2pHost host)
    {
        ArgumentNullException.ThrowIfNull(host);
        _host = host;
        host.Handle(Protocol, HandleAsync);
    }

    /// <summary>Removes it from the host.</summary>
    public void Dispose() => _host.RemoveHandler(Protocol);

    private async Task HandleAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(4 * DialTimeout, _host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        if (await stream.Input.ReadFrameBytesAsync(MaxMessage, both.Token) is not { } frame || !AutoNatMessage.TryParse(frame, out var request) || !request.IsDial)
        {
            stream.Reset();
            return;
        }
        var answer = await AnswerAsync(stream.Connection, request, both.Token);
        stream.Output.WriteFrame(answer.Encode());
        await stream.Output.FlushAsync(both.Token);
    }

    private async Task<AutoNatMessage> AnswerAsync(PeerConnection connection, AutoNatMessage request, CancellationToken cancellationToken)
    {
        var peer = connection.RemotePeer;
        if (request.Peer.Length > 0 && !peer.Bytes.SequenceEqual(request.Peer)) return Refusal(AutoNatStatus.BadRequest, "peer id mismatch");
        var observed = connection.RemoteAddress;
        if (!observed.IsPublic || observed.Ip is not { } ip || _host.AnnouncedAddresses().Any(own => ip.Equals(own.Ip)))
            return Refusal(AutoNatStatus.DialRefused, "refusing to dial peer with blocked observed address");
        var addresses = Candidates(observed, ip, request.Addresses);
        if (addresses.Count == 0) return Refusal(AutoNatStatus.DialRefused, "no dialable addresses");
        return TryCount(peer) ? await DialAsync(peer, addresses, cancellationToken) : Refusal(AutoNatStatus.DialRefused, "too many dials");
    }

    /// <summary>The ports of the peer's addresses at the IP address where it is.</summary>
    internal static IReadOnlyList<Multiaddr> Candidates(Multiaddr observed, IPAddress ip, IEnumerable<Multiaddr> announced) =>
    [
        .. announced.Prepend(observed).Select(a => a.TryGetTcpEndPoint(out var end) && end.Port > 0 ? Multiaddr.FromEndPoint(new IPEndPoint(ip, end.Port)) : null)
            .OfType<Multiaddr>().Distinct().Take(MaxAddresses),
    ];

    private async Task<AutoNatMessage> DialAsync(PeerId peer, IReadOnlyList<Multiaddr> addresses, CancellationToken cancellationToken)
    {
        var wholeTime = Task.Delay(DialTimeout, _host.Options.Time, cancellationToken);
        // A host with another identity and another port: a connection from this one could pass a router that is open for it alone.
        await using var prober = new Libp2pHost(new HostOptions
        {
            Key = PrivateKey.GenerateEd25519(),
            Secret = _host.Options.Secret,
            DialTimeout = DialTimeout,
            Identify = false,
            Ping = false,
            Transports = [new TcpTransport()],
            Time = _host.Options.Time,
        });
        try
        {
            var reached = await prober.DialAsync(peer, addresses, cancellationToken);
            return new AutoNatMessage { Reached = reached.RemoteAddress };
        }
        catch (DialException)
        {
            await wholeTime;
            return Refusal(AutoNatStatus.DialError, "dial failed");
        }
    }

    private bool TryCount(PeerId peer)
    {
        var now = _host.Options.Time.GetUtcNow();
        lock (_lock)
        {
            while (_dials.TryPeek(out var oldest) && oldest.At + Period <= now) _dials.Dequeue();
            if (_dials.Count >= MaxDials || _dials.Count(dial => dial.Peer == peer) >= MaxDialsPerPeer) return false;
            _dials.Enqueue((now, peer));
            return true;
        }
    }

    private static AutoNatMessage Refusal(AutoNatStatus status, string reason) => new() { Status = status, StatusText = reason };
}
