using Libp2p.Hosting;

namespace Libp2p.Relay;

/// <summary>
/// Connections through a relay (circuit relay, version 2): dials addresses such as <c>/ip4/…/tcp/…/p2p/RELAY/p2p-circuit</c>, and accepts connections that
/// a relay brings.
/// </summary>
internal sealed class CircuitTransport : ITransport
{
    public const string HopProtocol = "/libp2p/circuit/relay/0.2.0/hop";
    public const string StopProtocol = "/libp2p/circuit/relay/0.2.0/stop";

    private const int MaxMessage = 4096;

    private readonly Libp2pHost _host;

    public CircuitTransport(Libp2pHost host) => _host = host;

    /// <summary>Whether an address leads through a relay.</summary>
    public static bool IsRelayed(Multiaddr address) => address.Has(AddressProtocol.P2pCircuit);

    public bool CanDial(Multiaddr address) => TryGetRelay(address, out _);

    public bool CanListen(Multiaddr address) => false;

    public Task<RawConnection> DialAsync(Multiaddr address, CancellationToken cancellationToken) =>
        throw new NotSupportedException("A relay has to be told the peer to connect to.");

    public Task<ITransportListener> ListenAsync(Multiaddr address, CancellationToken cancellationToken) =>
        throw new TransportException(TransportFailure.AddressUnavailable, $"{address} cannot be listened on: relays are found automatically.");

    public Task<RawConnection> DialAsync(Multiaddr address, PeerId peer, CancellationToken cancellationToken) =>
        DialAsync(address, peer, HopProtocol, cancellationToken);

    /// <summary>Dials with the hop protocol under a given name.</summary>
    public async Task<RawConnection> DialAsync(Multiaddr address, PeerId peer, string protocol, CancellationToken cancellationToken)
    {
        if (!TryGetRelay(address, out var relay) || relay.PeerId == _host.Id || relay.PeerId == peer)
            throw new TransportException(TransportFailure.Unreachable, $"{address} names no relay that leads to {peer}.");
        try
        {
            var connection = await _host.DialAsync(relay.PeerId!.Value, [relay.WithoutPeer()], cancellationToken);
            var stream = await connection.NewStreamAsync(protocol, cancellationToken);
            try
            {
                var answer = await AskAsync(stream, new CircuitMessage { Type = CircuitMessage.Kind.Connect, Peer = peer }, stop: false, cancellationToken);
                if (answer.Status != CircuitStatus.Ok)
                    throw new TransportException(TransportFailure.Unreachable, $"error opening relay circuit: {answer.Status} ({(int)answer.Status})");
                return new RawConnection(stream.AsStream(), connection.LocalAddress, address) { Limit = answer.Limit };
            }
            catch
            {
                stream.Reset();
                throw;
            }
        }
        catch (Exception e) when (e is IOException and not TransportException or TimeoutException)
        {
            throw new TransportException(TransportFailure.Unreachable, $"The relay {relay.PeerId} does not help: {e.Message}", e);
        }
    }

    /// <summary>Sends a message and returns the status that answers it.</summary>
    /// <exception cref="FrameException">The answer is none.</exception>
    public static async Task<CircuitMessage> AskAsync(PeerStream stream, CircuitMessage message, bool stop, CancellationToken cancellationToken)
    {
        await SendAsync(stream, message, stop, cancellationToken);
        return await ReceiveAsync(stream, stop, cancellationToken) is { Type: CircuitMessage.Kind.Status } answer ? answer : throw new FrameException("The answer is no status.");
    }

    public static async Task SendAsync(PeerStream stream, CircuitMessage message, bool stop, CancellationToken cancellationToken)
    {
        stream.Output.WriteFrame(message.Encode(stop));
        await stream.Output.FlushAsync(cancellationToken);
    }

    /// <summary>Reads a message; null if it is none.</summary>
    public static async Task<CircuitMessage?> ReceiveAsync(PeerStream stream, bool stop, CancellationToken cancellationToken) =>
        await stream.Input.ReadFrameBytesAsync(MaxMessage, cancellationToken) is { } frame && CircuitMessage.TryParse(frame, stop, out var message) ? message : null;

    /// <summary>Accepts a connection from a relay and serves it to its end.</summary>
    public async Task HandleStopAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        CircuitMessage? request;
        using (var limit = new CancellationTokenSource(_host.Options.HandshakeTimeout, _host.Options.Time))
        using (var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken))
        {
            request = await ReceiveAsync(stream, stop: true, both.Token);
            var status = request is null ? CircuitStatus.MalformedMessage
                : request.Type != CircuitMessage.Kind.Connect || request.Peer is null ? CircuitStatus.UnexpectedMessage : CircuitStatus.Ok;
            await SendAsync(stream, new CircuitMessage { Type = CircuitMessage.Kind.Status, Status = status }, stop: true, both.Token);
            if (status != CircuitStatus.Ok) return;
        }
        var relay = stream.Connection.RemoteAddress.WithPeer(stream.RemotePeer);
        await _host.ServeRelayedAsync(new RawConnection(stream.AsStream(), stream.Connection.LocalAddress, relay.Encapsulate(Circuit)) { Limit = request!.Limit });
    }

    /// <summary>The component that stands for a relay.</summary>
    public static Multiaddr Circuit { get; } = Multiaddr.Parse("/p2p-circuit");

    /// <summary>Finds the address of the relay, with its peer id, in an address that leads through one.</summary>
    public static bool TryGetRelay(Multiaddr address, out Multiaddr relay)
    {
        relay = address.WithoutPeer().Decapsulate(Circuit);
        return address.WithoutPeer().EndsWith(Circuit) && relay.PeerId is not null && !IsRelayed(relay);
    }
}
