using Libp2p.Hosting;
using Libp2p.Muxing;
using Libp2p.Negotiation;
using Libp2p.Transfers;

namespace Libp2p;

/// <summary>A secured connection to another peer, which carries any number of streams.</summary>
public sealed class PeerConnection
{
    /// <summary>The time in which a connection that is in doubt usually shows that it works.</summary>
    internal static readonly TimeSpan DoubtInterval = TimeSpan.FromSeconds(1);

    private readonly YamuxSession _session;
    private readonly ConnectionDependencies _services;
    private readonly TaskCompletionSource _identified = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _streams;
    private long _doubtedAt = long.MinValue;

    internal PeerConnection(ConnectionDependencies services, YamuxSession session, SecuredConnection secured, bool inbound)
    {
        _services = services;
        _session = session;
        RemoteKey = secured.RemoteKey;
        LocalAddress = secured.Local;
        RemoteAddress = secured.Remote;
        Security = secured.Security;
        IsInbound = inbound;
        IsLimited = secured.IsLimited;
        IsPunched = secured.IsPunched;
        Opened = services.Time.GetUtcNow();
    }

    /// <summary>The peer at the other end.</summary>
    public PeerId RemotePeer => RemoteKey.PeerId;

    /// <summary>Its public key, proven by the handshake.</summary>
    public PublicKey RemoteKey { get; }

    /// <summary>This side's address.</summary>
    public Multiaddr LocalAddress { get; }

    /// <summary>The remote address.</summary>
    public Multiaddr RemoteAddress { get; }

    /// <summary>Whether the remote peer dialled.</summary>
    public bool IsInbound { get; }

    /// <summary>Whether it goes through a relay.</summary>
    public bool IsRelayed => Relay.CircuitTransport.IsRelayed(RemoteAddress);

    /// <summary>The peer that relays it; null for a direct connection.</summary>
    public PeerId? RelayPeer => Relay.CircuitTransport.TryGetRelay(RemoteAddress, out var relay) ? relay.PeerId : null;

    /// <summary>Whether the relay ends it soon: it serves to agree on a direct connection, and nothing else uses it.</summary>
    public bool IsLimited { get; }

    /// <summary>Whether routers let it in only because both sides dialled at the same moment. Other peers cannot use its addresses.</summary>
    public bool IsPunched { get; }

    /// <summary>Whether it shows that others of the public network can reach this host.</summary>
    internal bool ProvesReachability => IsInbound && !IsPunched && !IsRelayed && RemoteAddress.IsPublic;

    /// <summary>The security protocol in use.</summary>
    public string Security { get; }

    /// <summary>Time at which the connection was secured.</summary>
    public DateTimeOffset Opened { get; }

    /// <summary>The last measured round trip; zero if none was yet.</summary>
    public TimeSpan RoundTrip => _session.RoundTrip;

    /// <summary>The shortest measured round trip, which tells the distance of the peer; zero if none was yet.</summary>
    public TimeSpan ShortestRoundTrip => _session.ShortestRoundTrip;

    /// <summary>The signs of life of the remote peer on this connection. The probe is a ping of the multiplexer.</summary>
    public ILiveness Liveness => _session.Liveness;

    /// <summary>Open streams, both directions.</summary>
    public int StreamCount => Volatile.Read(ref _streams);

    /// <summary>Completes with the reason when the connection has ended.</summary>
    public Task<Exception> Closed => _session.Closed;

    /// <summary>Whether the connection is open.</summary>
    public bool IsOpen => !_session.HasEnded;

    /// <summary>Completes after identify, also if it failed.</summary>
    public Task Identified => _identified.Task;

    internal TimeProvider Time => _services.Time;

    internal YamuxSession Session => _session;

    /// <summary>Whether the peer has opened a newer connection, and has given no sign of life on this one since.</summary>
    internal bool IsDoubted => _session.LastHeard < Volatile.Read(ref _doubtedAt);

    internal void SetIdentified() => _identified.TrySetResult();

    /// <summary>Whether another connection to the same peer is better: one that is known to work, or else a direct one.</summary>
    internal bool IsWorseThan(PeerConnection other) => IsDoubted != other.IsDoubted ? IsDoubted : IsRelayed && !other.IsRelayed;

    /// <summary>
    /// Tests this connection because the peer has a newer one, and ends it if it stays silent. When a router restarts or gets a new
    /// address, only the peer behind it learns that its connections are gone.
    /// </summary>
    internal async Task DoubtAsync(PeerConnection newer, CancellationToken cancellationToken)
    {
        Volatile.Write(ref _doubtedAt, Time.GetTimestamp());
        using var watch = new TransferWatch(Liveness, Time, cancellationToken);
        Liveness.Probe();
        while (IsOpen && IsDoubted && newer.IsOpen && !watch.Token.IsCancellationRequested)
            await Task.Delay(DoubtInterval, Time, watch.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (watch.HasFailed && IsDoubted) _session.Abort(new ConnectionClosedException("The peer answers only on a newer connection."));
    }

    /// <summary>Opens a stream on the first of the protocols that the remote peer supports.</summary>
    /// <param name="protocols">Protocols in order of preference.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ProtocolNotSupportedException">The remote peer supports none of them.</exception>
    /// <exception cref="ConnectionClosedException">The connection was closed.</exception>
    /// <exception cref="ResourceLimitException">A resource limit of this host is reached.</exception>
    /// <exception cref="TimeoutException">The negotiation timed out.</exception>
    public async Task<PeerStream> NewStreamAsync(IReadOnlyList<string> protocols, CancellationToken cancellationToken = default)
    {
        if (protocols.Count == 0) throw new ArgumentException("No protocol is given.", nameof(protocols));
        if (_services.Ledger.TryAddStream(RemotePeer, inbound: false) is { } refusal) throw new ResourceLimitException(refusal);
        YamuxStream? muxed = null;
        try
        {
            // What the peer is known to support needs no waiting: the proposal travels with the first bytes.
            string? known = _services.KnownProtocol(RemotePeer, protocols);
            muxed = await _session.OpenAsync(hold: known is not null, cancellationToken);
            string protocol = known ?? await NegotiateAsync(muxed, protocols, cancellationToken);
            if (known is not null)
                await muxed.SendAsync(MultistreamMessage.Encode(ProtocolIds.Multistream, known), cancellationToken, hold: true);
            Interlocked.Increment(ref _streams);
            _services.Metrics.StreamOpened(protocol, inbound: false);
            return new PeerStream(this, muxed, protocol, _services.Traffic(protocol), confirmLater: known is not null, StreamEnded);
        }
        catch
        {
            muxed?.Reset(StreamErrorCode.ProtocolNegotiationFailed);
            _services.Ledger.RemoveStream(RemotePeer, inbound: false, null);
            throw;
        }
    }

    /// <summary>Opens a stream on one protocol.</summary>
    public Task<PeerStream> NewStreamAsync(string protocol, CancellationToken cancellationToken = default) =>
        NewStreamAsync([protocol], cancellationToken);

    private async Task<string> NegotiateAsync(YamuxStream muxed, IReadOnlyList<string> protocols, CancellationToken cancellationToken)
    {
        using var activity = HostActivityNames.Source.StartActivity("libp2p.negotiate");
        using var watch = new TransferWatch(null, Time, cancellationToken) { StuckTimeout = _services.Options.NegotiationTimeout };
        // The proposal or its response may wait in a router behind bulk data, so the time in which such data moves does not count at first.
        long started = Time.GetTimestamp();
        watch.Follow(null, () => Time.GetElapsedTime(started) < TransferWatch.DefaultStuckTimeout ? _session.Traffic / BatchSize.MinBytes : 0);
        try
        {
            string protocol = await Multistream.SelectAsync(new PipeMultistreamChannel(muxed.Input, muxed.Output), protocols, watch.Token);
            activity?.SetTag("protocol", protocol);
            return protocol;
        }
        catch (OperationCanceledException) when (watch.HasFailed)
        {
            throw new TimeoutException($"Peer {RemotePeer} did not agree on a protocol within {_services.Options.NegotiationTimeout.TotalSeconds:0} s.");
        }
    }

    /// <summary>Accepts streams until the connection ends.</summary>
    internal async Task ServeAsync()
    {
        while (await _session.AcceptAsync(CancellationToken.None) is { } muxed)
        {
            if (_services.Ledger.TryAddStream(RemotePeer, inbound: true) is { } refusal)
            {
                _services.Log.StreamRefused(RemotePeer, refusal);
                muxed.Reset(StreamErrorCode.ResourceLimitExceeded);
                continue;
            }
            _ = ServeStreamAsync(muxed);
        }
    }

    private async Task ServeStreamAsync(YamuxStream muxed)
    {
        // The read loop must not run handlers.
        await Task.Yield();
        Interlocked.Increment(ref _streams);
        string? counted = null;
        try
        {
            string protocol;
            using (var limit = new CancellationTokenSource(_services.Options.NegotiationTimeout, _services.Time))
                protocol = await Multistream.HandleAsync(new PipeMultistreamChannel(muxed.Input, muxed.Output), _services.Handlers.Supports, limit.Token);
            var handler = _services.Handlers.Find(protocol);
            if (handler is null)
            {
                muxed.Reset(StreamErrorCode.ProtocolNegotiationFailed);
                return;
            }
            if (_services.Ledger.TryAddToProtocol(RemotePeer, protocol, handler.MaxInboundPerPeer) is { } refusal)
            {
                _services.Log.StreamRefused(RemotePeer, refusal);
                muxed.Reset(StreamErrorCode.ResourceLimitExceeded);
                return;
            }
            counted = protocol;
            _services.Metrics.StreamOpened(protocol, inbound: true);
            await using var stream = new PeerStream(this, muxed, protocol, _services.Traffic(protocol), confirmLater: false, static _ => { });
            try
            {
                await handler.Serve(stream, _services.Stopping);
            }
            catch (Exception e)
            {
                stream.Reset();
                if (e is StreamResetException or ConnectionClosedException or OperationCanceledException) _services.Log.StreamEnded(e.Message, protocol, RemotePeer);
                else _services.Log.HandlerFailed(e, protocol, RemotePeer);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            _services.Log.NegotiationFailed(RemotePeer, e is OperationCanceledException ? "it took too long" : e.Message);
            muxed.Reset(StreamErrorCode.ProtocolNegotiationFailed);
        }
        catch (Exception e)
        {
            // A handler that left work on its stream behind, for one.
            _services.Log.HandlerFailed(e, counted ?? "", RemotePeer);
            muxed.Reset(StreamErrorCode.None);
        }
        finally
        {
            Interlocked.Decrement(ref _streams);
            _services.Ledger.RemoveStream(RemotePeer, inbound: true, counted);
            if (counted is not null) _services.Metrics.StreamClosed(counted, inbound: true);
        }
    }

    private void StreamEnded(PeerStream stream)
    {
        Interlocked.Decrement(ref _streams);
        _services.Ledger.RemoveStream(RemotePeer, inbound: false, null);
        _services.Metrics.StreamClosed(stream.Protocol, inbound: false);
    }

    /// <summary>Closes the connection; its streams fail.</summary>
    public Task CloseAsync() => _session.CloseAsync();

    /// <summary>Peer and address.</summary>
    public override string ToString() => $"{RemoteAddress.WithoutPeer()}/p2p/{RemotePeer}";
}
