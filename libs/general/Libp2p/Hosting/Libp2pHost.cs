using Libp2p.Hosting;
using Libp2p.Identify;
using Libp2p.Muxing;
using Libp2p.Ping;
using Libp2p.PortMapping;
using Libp2p.Relay;
using Libp2p.Resolving;
using Libp2p.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Libp2p;

/// <summary>
/// A peer of a libp2p network: listens, dials, and carries streams on named protocols. Create it, register handlers, then
/// <see cref="StartAsync"/>; disposing closes everything.
/// </summary>
public sealed class Libp2pHost : IAsyncDisposable
{
    private readonly HostOptions _options;
    private readonly HostLog _log;
    private readonly HostMetrics _metrics = new();
    private readonly HostObservers _observers;
    private readonly ResourceManager _ledger;
    private readonly ProtocolHandlers _handlers = new();
    private readonly ConnectionPool _pool = new();
    private readonly ConnectionPool _limited = new(); // what relays carry for a short time
    private readonly ConnectionManager _trimmer;
    private readonly ConnectionUpgrader _upgrader;
    private readonly Dialer _dialer;
    private readonly SimultaneousDialer _simultaneous;
    private readonly InboundConnections _inbound;
    private readonly HostAddresses _addresses;
    private readonly IdentifyService _identify;
    private readonly IdentifyPushScheduler _push;
    private readonly PeerRouting _routing;
    private readonly HolePuncher _puncher;
    private readonly Detours _detours;
    private readonly LateDialer _lateDialer;
    private readonly RelayReservations? _reservations;
    private PortMapper? _mapper;
    private readonly ConnectionDependencies _services;
    private readonly IReadOnlyList<ITransport> _transports;
    private readonly List<ITransportListener> _listeners = [];
    private readonly List<Task> _background = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private int _disposed;

    /// <summary>Makes a host; it does nothing before <see cref="StartAsync"/> but dial.</summary>
    public Libp2pHost(HostOptions options, ILogger? logger = null)
    {
        _options = options;
        _log = new HostLog(logger ?? NullLogger.Instance);
        var circuits = new CircuitTransport(this);
        _transports = options.Transports.Count > 0 ? options.Transports : [new TcpTransport()];
        if (options.Relay) _transports = [.. _transports, circuits];
        Reachability = new ReachabilityStatistics(options.Relay);
        Peerstore = new Peerstore(options.Time);
        _observers = new HostObservers(_log);
        _ledger = new ResourceManager(options.Limits);
        _trimmer = new ConnectionManager(options.Connections, _pool, options.Time, _log);
        _upgrader = new ConnectionUpgrader(options);
        _addresses = new HostAddresses(options);
        _dialer = new Dialer(options, _transports, _upgrader, _metrics, _log, _addresses.IsOwn);
        _lateDialer = new LateDialer(options, _transports, _upgrader, _log, _stopping.Token);
        _simultaneous = new SimultaneousDialer(_transports[0], _upgrader, _pool, AddConnectionAsync, _stopping.Token);
        _inbound = new InboundConnections(options, _upgrader, _ledger, _observers, _log, secured => AddConnectionAsync(secured, inbound: true), _stopping.Token);
        _routing = new PeerRouting(options);
        _identify = new IdentifyService(this, options, _observers, _log);
        _push = new IdentifyPushScheduler(_identify, _pool, Peerstore, options.Time, _log, _stopping.Token);
        _services = new ConnectionDependencies(options, _ledger, _handlers, _metrics, _log, Peerstore, _stopping.Token);
        _puncher = new HolePuncher(this, _log);
        _detours = new Detours(this, circuits, _upgrader, _log);
        if (options.Relay)
        {
            Register(CircuitTransport.StopProtocol, circuits.HandleStopAsync, null);
            Register(HolePuncher.Protocol, _puncher.HandleAsync, null);
            _reservations = new RelayReservations(this, _log, addresses =>
            {
                if (!_addresses.Set(AddressSource.Relay, addresses)) return;
                Reachability.RelayAddressesUpdated();
                _push.Schedule();
            });
        }
        if (options.Identify)
        {
            Register(IdentifyService.Protocol, _identify.HandleAsync, null);
            Register(IdentifyService.PushProtocol, _identify.ReceivePushAsync, null);
        }
        if (options.Ping) Register(PingService.Protocol, (stream, token) => PingService.HandleAsync(stream, options.Time, token), PingService.MaxStreamsPerPeer);
    }

    /// <summary>The host's peer id.</summary>
    public PeerId Id => _options.Key.PeerId;

    /// <summary>The options it was made of.</summary>
    public HostOptions Options => _options;

    /// <summary>Addresses, protocols and keys of other peers.</summary>
    public Peerstore Peerstore { get; }

    /// <summary>Addresses listened on, with the ports in use.</summary>
    public IReadOnlyList<Multiaddr> ListenAddresses => _addresses.Listening;

    /// <summary>The registered protocols, sorted.</summary>
    public IReadOnlyList<string> Protocols => _handlers.Names;

    /// <summary>All open connections.</summary>
    public IReadOnlyList<PeerConnection> Connections => _pool.All;

    /// <summary>All connected peers.</summary>
    public IReadOnlyList<PeerId> ConnectedPeers => _pool.Peers;

    /// <summary>Bytes carried, by protocol.</summary>
    public IReadOnlyList<ProtocolTraffic> Traffic => [.. _metrics.AllTraffic];

    /// <summary>Ways in which other peers reach this host.</summary>
    public ReachabilityStatistics Reachability { get; }

    /// <summary>Returns the announced addresses, without the peer id at the end.</summary>
    public IReadOnlyList<Multiaddr> AnnouncedAddresses() => _addresses.Announced();

    /// <summary>The open connections to a peer.</summary>
    public IReadOnlyList<PeerConnection> ConnectionsTo(PeerId peer) => _pool.To(peer);

    /// <summary>Whether a connection to the peer is open.</summary>
    public bool IsConnected(PeerId peer) => _pool.SelectConnection(peer) is not null;

    /// <summary>Returns the connection that a new stream to a peer would use, without dialling; null if there is none.</summary>
    public PeerConnection? FindConnection(PeerId peer) => _pool.SelectConnection(peer);

    /// <summary>Starts to listen on all addresses of the options. Those that cannot be used are logged.</summary>
    /// <exception cref="TransportException">Addresses were given, and none of them can be listened on.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        TransportException? failure = null;
        foreach (var address in _options.Listen)
        {
            try
            {
                var transport = _transports.FirstOrDefault(t => t.CanListen(address))
                    ?? throw new TransportException(TransportFailure.AddressUnavailable, $"No transport listens on addresses like {address}.");
                var listener = await transport.ListenAsync(address, cancellationToken);
                lock (_gate) _listeners.Add(listener);
                _log.Listening(listener.Address);
            }
            catch (TransportException e)
            {
                failure = e;
                _log.ListenFailed(address, e.Message);
            }
        }
        if (_listeners.Count == 0 && failure is not null) throw failure;
        _addresses.Listening = [.. _listeners.Select(l => l.Address)];
        lock (_gate)
        {
            foreach (var listener in _listeners) _background.Add(_inbound.AcceptAsync(listener));
            _background.Add(IgnoreErrorsAsync(_trimmer.RunAsync(_stopping.Token)));
            if (_options.Identify) _push.Enable();
        }
        if (!_options.PortMapping) return;
        _mapper = new PortMapper(ListenAddresses, _options.Time, _log, addresses =>
        {
            if (_addresses.Set(AddressSource.PortMapping, addresses)) _push.Schedule();
        });
    }

    /// <summary>Registers a handler for streams of a protocol. The stream is closed when the handler returns and reset when it throws.</summary>
    /// <param name="protocol">Name, such as <c>/ipfs/ping/1.0.0</c>; matched exactly.</param>
    /// <param name="handler">Serves one stream; the token is cancelled when the host stops.</param>
    /// <param name="maxInboundPerPeer">Maximum number of concurrent streams per peer; null for the host's limit.</param>
    public void Handle(string protocol, Func<PeerStream, CancellationToken, Task> handler, int? maxInboundPerPeer = null)
    {
        Register(protocol, handler, maxInboundPerPeer);
        _push.Schedule();
    }

    private void Register(string protocol, Func<PeerStream, CancellationToken, Task> handler, int? maxInboundPerPeer) =>
        _handlers.Set(protocol, new ProtocolHandlers.Handler(handler, maxInboundPerPeer));

    /// <summary>Removes the handler of a protocol.</summary>
    public void RemoveHandler(string protocol)
    {
        if (_handlers.Remove(protocol)) _push.Schedule();
    }

    /// <summary>Adds an observer of connections; disposing the result removes it.</summary>
    public IDisposable Observe(IHostObserver observer) => _observers.Add(observer);

    /// <summary>Protects the connections to a peer from trimming. Each tag has to be removed separately.</summary>
    public void Protect(PeerId peer, string tag) => _trimmer.Protect(peer, tag);

    /// <summary>Removes a protection; returns whether another one remains.</summary>
    public bool Unprotect(PeerId peer, string tag) => _trimmer.Unprotect(peer, tag);

    /// <summary>Values a peer: connections to less valued peers are trimmed first.</summary>
    public void Tag(PeerId peer, string tag, int value) => _trimmer.Tag(peer, tag, value);

    /// <summary>Removes the value of a tag.</summary>
    public void Untag(PeerId peer, string tag) => _trimmer.Untag(peer, tag);

    /// <summary>Connects to the peer at the end of an address, or returns the existing connection.</summary>
    /// <exception cref="DialException">The peer cannot be reached; the message contains the reason.</exception>
    public Task<PeerConnection> DialAsync(Multiaddr address, CancellationToken cancellationToken = default)
    {
        if (address.PeerId is not { } peer) throw new ArgumentException($"{address} does not end with the peer to dial (/p2p/…).", nameof(address));
        return DialAsync(peer, [address.WithoutPeer()], cancellationToken);
    }

    /// <summary>Connects to a peer at the given addresses, or returns the existing connection. Ignores the backoff of earlier failures.</summary>
    /// <exception cref="DialException">The peer cannot be reached; the message contains the reason.</exception>
    public Task<PeerConnection> DialAsync(PeerId peer, IReadOnlyList<Multiaddr> at, CancellationToken cancellationToken = default)
    {
        var bare = at.Select(a => a.PeerId == peer ? a.WithoutPeer() : a).ToList();
        return DialAsync(peer, bare, ignoreBackoff: true, cancellationToken);
    }

    /// <summary>
    /// Connects to a peer at its known addresses, or returns the existing connection. If none of them works, <see cref="FindPeer"/> is asked for others.
    /// </summary>
    /// <exception cref="DialException">The peer cannot be reached; the message contains the reason.</exception>
    public Task<PeerConnection> DialAsync(PeerId peer, CancellationToken cancellationToken = default) =>
        DialRoutedAsync(peer, Peerstore.Addresses(peer), ignoreBackoff: false, cancellationToken);

    /// <summary>Finds addresses of peers that cannot be reached at the known ones, such as <see cref="Kademlia.KademliaDht.FindPeerAsync"/>.</summary>
    public Func<PeerId, CancellationToken, Task<IReadOnlyList<Multiaddr>>>? FindPeer
    {
        get => _routing.Find;
        set => _routing.Find = value;
    }

    /// <summary>Connects to a peer at the given addresses, without the backoff of earlier failures, and if none works at those that <see cref="FindPeer"/> finds.</summary>
    /// <exception cref="DialException">The peer cannot be reached; the message contains the reason.</exception>
    public Task<PeerConnection> DialRoutedAsync(PeerId peer, IReadOnlyList<Multiaddr> at, CancellationToken cancellationToken = default) =>
        DialRoutedAsync(peer, at, ignoreBackoff: true, cancellationToken);

    private async Task<PeerConnection> DialRoutedAsync(PeerId peer, IReadOnlyList<Multiaddr> at, bool ignoreBackoff, CancellationToken cancellationToken)
    {
        try
        {
            return await DialAsync(peer, at, ignoreBackoff, cancellationToken);
        }
        catch (DialException e) when (peer != Id && e.Failure != DialFailure.LimitReached)
        {
            var found = await _routing.FindOthersAsync(peer, [.. at, .. e.Attempts.Select(a => a.Address)], _stopping.Token, cancellationToken);
            // The peer may have connected by itself during the lookup.
            if (_pool.SelectConnection(peer) is { } open) return open;
            if (found.Count == 0) throw;
            return await DialAsync(peer, found, ignoreBackoff: true, cancellationToken);
        }
    }

    private async Task<PeerConnection> DialAsync(PeerId peer, IReadOnlyList<Multiaddr> at, bool ignoreBackoff, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        cancellationToken.ThrowIfCancellationRequested();
        if (peer == Id) throw new DialException(peer, DialFailure.Self, "it is this host.");
        return _pool.SelectConnection(peer)
            ?? await DialUnlessAsync(() => _pool.SelectConnection(peer), peer, at, ignoreBackoff, cancellationToken);
    }

    private Task<PeerConnection> DialUnlessAsync(
        Func<PeerConnection?> connected, PeerId peer, IReadOnlyList<Multiaddr> at, bool ignoreBackoff, CancellationToken cancellationToken)
    {
        return _dialer.DialAsync(peer, at, ignoreBackoff, connected, AdoptAsync, DialLate, _stopping.Token, cancellationToken);

        void DialLate(DialException failure) =>
            _ = IgnoreErrorsAsync(_lateDialer.DialAsync(peer, failure.Attempts, () => connected() is not null, AdoptAsync));

        Task<PeerConnection> AdoptAsync(SecuredConnection secured)
        {
            // The address that worked is worth keeping, and names, because one of them may have led to it.
            Peerstore.AddAddresses(peer, at.Where(AddressResolver.HasName).Append(secured.Remote), AddressTtl.RecentlyConnected);
            return secured.IsLimited ? AwaitDirectAsync(secured) : AddConnectionAsync(secured, inbound: false);
        }
    }

    /// <summary>Uses a relayed connection to get a direct one, which the other side initiates, or else a detour.</summary>
    private async Task<PeerConnection> AwaitDirectAsync(SecuredConnection secured)
    {
        var peer = secured.RemoteKey.PeerId;
        var direct = new DirectConnectionObserver(peer);
        using var observing = Observe(direct);
        var relayed = await AddConnectionAsync(secured, inbound: false);
        if (_pool.SelectConnection(peer) is { } present) return present;
        await Task.WhenAny(direct.Connected, relayed.Closed, Task.Delay(_options.DialTimeout, _options.Time, _stopping.Token));
        if (!IsConnected(peer) && await _detours.TryOpenAsync(peer, _stopping.Token) is { } detour)
            _ = IgnoreErrorsAsync(SeekDirectAsync(await AddConnectionAsync(detour, inbound: false)));
        return _pool.SelectConnection(peer)
            ?? throw new DialException(peer, [new DialAttempt(secured.Remote, DialFailure.OnlyRelayed, "the relay reaches the peer, but there is no direct connection yet")], null);
    }

    /// <summary>Repeats the whole dial, with its hole punching, for as long as a detour is the only way to its peer.</summary>
    private async Task SeekDirectAsync(PeerConnection detour)
    {
        var peer = detour.RemotePeer;
        while (await Task.WhenAny(detour.Closed, Task.Delay(Detours.RetryInterval, _options.Time, _stopping.Token)) != detour.Closed)
        {
            _stopping.Token.ThrowIfCancellationRequested();
            // The dialer logs a failure, after which the detour stays in use.
            Task dial = DialUnlessAsync(() => _pool.FindDirect(peer), peer, Peerstore.Addresses(peer), ignoreBackoff: true, _stopping.Token);
            await dial.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Serves a connection that a relay brought, to its end.</summary>
    internal async Task ServeRelayedAsync(RawConnection raw)
    {
        if (await _inbound.SecureRelayedAsync(raw) is not { } connection) return;
        if (connection.IsLimited)
        {
            await connection.Identified;
            await _puncher.BeginAsync(connection, _stopping.Token);
        }
        await connection.Closed;
    }

    /// <summary>Connects from a certain port.</summary>
    internal delegate Task<RawConnection> PortDial(ITransport transport, Multiaddr address, CancellationToken cancellationToken);

    /// <summary>Public IP addresses behind which connections have the same port number as on this machine.</summary>
    internal IReadOnlyList<System.Net.IPAddress> PortKeepingAddresses => _addresses.PortKeeping;

    /// <inheritdoc cref="SimultaneousDialer.DialAsync"/>
    internal Task<bool> PunchAsync(PeerId peer, IReadOnlyList<Multiaddr> addresses, bool client, PortDial? dial, CancellationToken cancellationToken) =>
        _simultaneous.DialAsync(peer, addresses, client, dial, cancellationToken);

    /// <summary>Resolves the DNS names of an address, <c>/dnsaddr</c> records included; returns an address without names unchanged.</summary>
    /// <exception cref="IOException">A lookup failed, and no other one found an address.</exception>
    public Task<IReadOnlyList<Multiaddr>> ResolveAsync(Multiaddr address, CancellationToken cancellationToken = default) =>
        _dialer.ResolveAsync(address, cancellationToken);

    /// <summary>Finds out which peer listens at an address without names, for places that are known by a DNS name only.</summary>
    /// <exception cref="IOException">No host responds there, or one of another private network.</exception>
    public Task<PeerId> IdentifyAsync(Multiaddr address, CancellationToken cancellationToken = default) => _dialer.IdentifyAsync(address, cancellationToken);

    /// <summary>Opens a stream to a peer, connecting to it first if need be, on the first of the protocols that it supports.</summary>
    /// <exception cref="DialException">It cannot be reached.</exception>
    /// <exception cref="ProtocolNotSupportedException">It supports none of the protocols.</exception>
    public async Task<PeerStream> NewStreamAsync(PeerId peer, IReadOnlyList<string> protocols, CancellationToken cancellationToken = default)
    {
        var connection = await DialAsync(peer, cancellationToken);
        return await connection.NewStreamAsync(protocols, cancellationToken);
    }

    /// <summary>Opens a stream to a peer without looking up other addresses of it: for the routing itself.</summary>
    internal async Task<PeerStream> NewUnroutedStreamAsync(PeerId peer, string protocol, CancellationToken cancellationToken)
    {
        var connection = await DialAsync(peer, Peerstore.Addresses(peer), ignoreBackoff: false, cancellationToken);
        return await connection.NewStreamAsync(protocol, cancellationToken);
    }

    /// <summary>Opens a stream to a peer on one protocol.</summary>
    public Task<PeerStream> NewStreamAsync(PeerId peer, string protocol, CancellationToken cancellationToken = default) =>
        NewStreamAsync(peer, [protocol], cancellationToken);

    /// <summary>Measures the round trip to a peer by <c>/ipfs/ping/1.0.0</c>.</summary>
    public async Task<TimeSpan> PingAsync(PeerId peer, CancellationToken cancellationToken = default) =>
        await PingService.PingAsync(await DialAsync(peer, cancellationToken), cancellationToken);

    /// <summary>Closes all connections to a peer.</summary>
    public Task DisconnectAsync(PeerId peer) => Task.WhenAll(_pool.To(peer).Select(c => c.CloseAsync()));

    /// <summary>Inbound connections that are not secured yet.</summary>
    internal int PendingInbound => _ledger.PendingInbound;

    /// <summary>Handles an address at which another peer observed this host.</summary>
    internal void ObserveAddress(PeerConnection connection, Multiaddr address)
    {
        if (_addresses.Observe(connection, address.WithoutPeer())) _push.Schedule();
        // It may have ended meanwhile.
        if (!connection.IsOpen && _addresses.Forget(connection)) _push.Schedule();
    }

    private async Task<PeerConnection> AddConnectionAsync(SecuredConnection secured, bool inbound)
    {
        var peer = secured.RemoteKey.PeerId;
        string? refusal = _disposed != 0 ? "the host stops" : _ledger.TryAddConnection(peer, inbound);
        if (refusal is not null)
        {
            await secured.Stream.DisposeAsync();
            throw new ResourceLimitException(refusal);
        }
        var session = new YamuxSession(secured.Stream, client: !inbound, _options.Yamux, _ledger.MemoryOf(peer), _options.Time, secured.ReadCounters);
        session.Output.OnSpeedChanged = secured.OnSpeedChanged;
        var connection = new PeerConnection(_services, session, secured, inbound);
        var pool = connection.IsLimited ? _limited : _pool;
        var older = connection.IsLimited ? [] : _pool.To(peer);
        pool.Add(connection);
        _metrics.ConnectionOpened(inbound);
        _log.Connected(peer, secured.Remote, inbound ? "inbound" : "outbound", secured.Security);
        foreach (var other in older) _ = other.DoubtAsync(connection, _stopping.Token);
        session.Start();
        if (connection.ProvesReachability) Reachability.IsPublic = true;
        if (!connection.IsLimited) _observers.Notify(o => o.OnConnected(connection));
        _ = RunAsync(connection);
        // The host may have stopped since the check above, without closing this connection.
        if (_disposed != 0) await connection.CloseAsync();
        if (_options.Identify) _ = IdentifyAsync(connection);
        else connection.SetIdentified();
        return connection;
    }

    /// <summary>Serves a connection until it ends, then removes it.</summary>
    private async Task RunAsync(PeerConnection connection)
    {
        await connection.ServeAsync();
        var reason = await connection.Closed;
        bool last = (connection.IsLimited ? _limited : _pool).Remove(connection);
        if (_addresses.Forget(connection)) _push.Schedule();
        _ledger.RemoveConnection(connection.RemotePeer, connection.IsInbound);
        _metrics.ConnectionClosed(connection.IsInbound);
        if (last && !IsConnected(connection.RemotePeer)) Peerstore.ChangeTtl(connection.RemotePeer, AddressTtl.Connected, AddressTtl.RecentlyConnected);
        _log.Disconnected(connection.RemotePeer, reason.Message);
        connection.SetIdentified();
        if (!connection.IsLimited) _observers.Notify(o => o.OnDisconnected(connection, last));
    }

    private async Task IdentifyAsync(PeerConnection connection)
    {
        try
        {
            await QueryPatientlyAsync(connection);
            connection.SetIdentified();
            if (connection.IsLimited) return;
            _observers.Notify(o => o.OnIdentified(connection));
            await CompareAsync(connection);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or TimeoutException)
        {
            _log.IdentifyFailed(connection.RemotePeer, e.Message);
            connection.SetIdentified();
        }
    }

    /// <summary>
    /// Repeats an identify that was too slow, for as long as the connection lasts. Gossip begins only with the answer, and nothing would replace a connection
    /// that is open but carries none.
    /// </summary>
    private async Task QueryPatientlyAsync(PeerConnection connection)
    {
        for (int seconds = 1; ; seconds = Math.Min(2 * seconds, 60))
        {
            try
            {
                await _identify.QueryAsync(connection, _stopping.Token);
                return;
            }
            catch (Exception e) when (e is OperationCanceledException or TimeoutException or StreamResetException && connection.IsOpen && !_stopping.IsCancellationRequested)
            {
                _log.IdentifyFailed(connection.RemotePeer, e.Message);
                connection.SetIdentified();
            }
            await Task.WhenAny(connection.Closed, Task.Delay(TimeSpan.FromSeconds(seconds), _options.Time, _stopping.Token));
        }
    }

    /// <summary>
    /// Finds out whether a second connection to a peer leads to another machine: then the two announce different addresses at the same moment.
    /// </summary>
    private async Task CompareAsync(PeerConnection connection)
    {
        var other = _pool.To(connection.RemotePeer).FirstOrDefault(c => c != connection && !Equals(c.RemoteAddress.Ip, connection.RemoteAddress.Ip));
        if (other is null || connection.IsRelayed || other.IsRelayed) return;
        // Loopback addresses are announced on loopback connections alone.
        bool local = connection.RemoteAddress.IsLoopback && other.RemoteAddress.IsLoopback;
        var answers = await Task.WhenAll(_identify.QueryAsync(other, _stopping.Token), _identify.QueryAsync(connection, _stopping.Token));
        var (here, there) = (Distinctive(answers[0], answers[1]), Distinctive(answers[1], answers[0]));
        if (here.Count > 0 && there.Count > 0) ReportSharedIdentity(connection.RemotePeer, [other.RemoteAddress, connection.RemoteAddress]);

        List<Multiaddr> Distinctive(IdentifyMessage of, IdentifyMessage beside) => [.. of.ListenAddresses.Except(beside.ListenAddresses).Where(a => local || !a.IsLoopback)];
    }

    /// <summary>Tells the observers that two machines use the same identity.</summary>
    internal void ReportSharedIdentity(PeerId peer, IReadOnlyList<Multiaddr> addresses) => _observers.Notify(o => o.OnIdentityShared(peer, addresses));

    private static async Task IgnoreErrorsAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (OperationCanceledException)
        {
            // The host stops.
        }
    }

    /// <summary>Stops listening and closes all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0) return;
        ITransportListener[] open;
        Task[] tasks;
        lock (_gate)
        {
            open = [.. _listeners];
            tasks = [.. _background];
            _push.Dispose();
        }
        foreach (var listener in open) await listener.DisposeAsync();
        await _stopping.CancelAsync();
        if (_mapper is not null) await _mapper.DisposeAsync();
        if (_reservations is not null) await _reservations.DisposeAsync();
        await Task.WhenAll(_pool.All.Concat(_limited.All).Select(c => c.CloseAsync()));
        await Task.WhenAll(tasks);
        _metrics.Dispose();
        // The token source is not disposed: handlers may still use its token.
    }
}
