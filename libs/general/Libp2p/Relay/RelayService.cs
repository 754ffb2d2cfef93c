using System.Buffers;
using System.Net;
using Libp2p.Hosting;
using Libp2p.Transfers;

namespace Libp2p.Relay;

/// <summary>Limits of a relay; the defaults are those of go-libp2p.</summary>
public sealed record RelayOptions
{
    /// <summary>Duration of a reservation.</summary>
    public TimeSpan ReservationTtl { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Reservations at the same time.</summary>
    public int MaxReservations { get; init; } = 128;

    /// <summary>Reservations from one IPv4 address, or from one IPv6 network of 64 bits.</summary>
    public int MaxReservationsPerIp { get; init; } = 8;

    /// <summary>Relayed connections of one peer, both directions.</summary>
    public int MaxCircuitsPerPeer { get; init; } = 16;

    /// <summary>What one relayed connection may carry: enough to agree on a direct one.</summary>
    public CircuitLimit Limit { get; init; } = new(TimeSpan.FromMinutes(2), 128 * 1024);
}

/// <summary>
/// Relays connections to peers that hold a reservation (circuit relay, version 2). It begins when a peer of the public network has reached this host: no other
/// host is of use as a relay.
/// </summary>
public sealed class RelayService : IHostObserver, IDisposable
{
    private const string ProtectionTag = "relay-reservation";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly Libp2pHost _host;
    private readonly RelayOptions _options;
    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, (DateTimeOffset Expires, IPAddress? Source)> _reservations = [];
    private readonly Dictionary<PeerId, int> _circuits = [];
    private readonly IDisposable _observing;
    private bool _serving;
    private long _relayedBytes;

    /// <summary>Registers on a host.</summary>
    public RelayService(Libp2pHost host, RelayOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        _host = host;
        _options = options ?? new RelayOptions();
        _observing = host.Observe(this);
    }

    /// <summary>Whether the host relays for others: only after a peer of the public network has reached it.</summary>
    public bool IsServing => Volatile.Read(ref _serving);

    /// <summary>Bytes that were relayed, in both directions.</summary>
    public long RelayedBytes => Interlocked.Read(ref _relayedBytes);

    /// <summary>
    /// Says which peers get connections without limits to each other, under <see cref="HostOptions.DetourProtocol"/>. Their bytes give
    /// way to the relay's own. Set it before the host starts.
    /// </summary>
    public Func<PeerId, bool>? MayDetour { get; set; }

    /// <summary>Raised with its duration when a relayed connection has ended.</summary>
    public event Action<TimeSpan>? CircuitClosed;

    /// <inheritdoc/>
    public void OnConnected(PeerConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        lock (_lock)
        {
            if (_serving || !connection.ProvesReachability) return;
            _serving = true;
        }
        _host.Handle(CircuitTransport.HopProtocol, HandleAsync);
        if (MayDetour is not null && _host.Options.DetourProtocol is { } detours) _host.Handle(detours, HandleAsync);
    }

    /// <inheritdoc/>
    public void OnDisconnected(PeerConnection connection, bool last)
    {
        ArgumentNullException.ThrowIfNull(connection);
        if (!last) return;
        lock (_lock) Release(connection.RemotePeer);
    }

    /// <summary>Ends the service.</summary>
    public void Dispose()
    {
        _observing.Dispose();
        if (_serving) _host.RemoveHandler(CircuitTransport.HopProtocol);
        if (_serving && _host.Options.DetourProtocol is { } detours) _host.RemoveHandler(detours);
        lock (_lock) _reservations.Keys.ToList().ForEach(Release);
    }

    private void Release(PeerId peer)
    {
        if (_reservations.Remove(peer)) _host.Unprotect(peer, ProtectionTag);
    }

    private static IPAddress? GetSource(IPAddress? ip) =>
        ip is { IsIPv4MappedToIPv6: true } ? ip.MapToIPv4()
        : ip?.GetAddressBytes() is { Length: 16 } bytes ? new IPAddress([.. bytes[..8], .. new byte[8]])
        : ip;

    private async Task HandleAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(Timeout, _host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        var request = await CircuitTransport.ReceiveAsync(stream, stop: false, both.Token);
        switch (request)
        {
            case { Type: CircuitMessage.Kind.Reserve }:
                await CircuitTransport.SendAsync(stream, Reserve(stream.Connection), stop: false, both.Token);
                break;
            case { Type: CircuitMessage.Kind.Connect, Peer: { } destination }:
                await ConnectAsync(stream, destination, both.Token, cancellationToken);
                break;
            default:
                await AnswerAsync(stream, request is null ? CircuitStatus.MalformedMessage : CircuitStatus.UnexpectedMessage, both.Token);
                break;
        }
    }

    private CircuitMessage Reserve(PeerConnection connection)
    {
        // A relayed peer has no connection of its own to relay to.
        if (connection.IsRelayed) return Status(CircuitStatus.PermissionDenied);
        var now = _host.Options.Time.GetUtcNow();
        var expires = now + _options.ReservationTtl;
        lock (_lock)
        {
            foreach (var (peer, (end, _)) in _reservations)
            {
                // Removing while enumerating is permitted.
                if (end <= now) Release(peer);
            }
            if (_reservations.Count >= _options.MaxReservations && !_reservations.ContainsKey(connection.RemotePeer)) return Status(CircuitStatus.ReservationRefused);
            var source = GetSource(connection.RemoteAddress.Ip);
            if (_reservations.Count(other => other.Key != connection.RemotePeer && Equals(other.Value.Source, source)) >= _options.MaxReservationsPerIp)
                return Status(CircuitStatus.ReservationRefused);
            _reservations[connection.RemotePeer] = (expires, source);
            _host.Protect(connection.RemotePeer, ProtectionTag);
        }
        Multiaddr[] own = [.. _host.AnnouncedAddresses().Where(a => a.IsPublic && !CircuitTransport.IsRelayed(a)).Select(a => a.WithPeer(_host.Id))];
        return Status(CircuitStatus.Ok) with { Reservation = new CircuitReservation(expires, own, []), Limit = _options.Limit };
    }

    private async Task ConnectAsync(PeerStream source, PeerId destination, CancellationToken handshake, CancellationToken cancellationToken)
    {
        var from = source.RemotePeer;
        var connection = _host.FindConnection(destination);
        bool isDetour = source.Protocol != CircuitTransport.HopProtocol;
        bool isDenied = source.Connection.IsRelayed || (isDetour && !MayDetourBetween(from, destination));
        CircuitLimit? limit = isDetour ? null : _options.Limit;
        bool reserved;
        lock (_lock) reserved = _reservations.TryGetValue(destination, out var held) && held.Expires > _host.Options.Time.GetUtcNow();
        // A peer has places at two relays only, and those may be unwilling to carry a detour.
        if (isDenied || !(reserved || isDetour) || connection is null or { IsRelayed: true })
        {
            await AnswerAsync(source, isDenied ? CircuitStatus.PermissionDenied : CircuitStatus.NoReservation, handshake);
            return;
        }
        if (!TryCount(from, destination))
        {
            await AnswerAsync(source, CircuitStatus.ResourceLimitExceeded, handshake);
            return;
        }
        try
        {
            await using var target = await OpenAsync(connection, from, limit, handshake);
            if (target is null)
            {
                await AnswerAsync(source, CircuitStatus.ConnectionFailed, handshake);
                return;
            }
            await CircuitTransport.SendAsync(source, Status(CircuitStatus.Ok) with { Limit = limit }, stop: false, handshake);
            long started = _host.Options.Time.GetTimestamp();
            await RelayAsync(source, target, limit, cancellationToken);
            CircuitClosed?.Invoke(_host.Options.Time.GetElapsedTime(started));
        }
        finally
        {
            lock (_lock)
            {
                foreach (var peer in new[] { from, destination })
                    if (--_circuits[peer] == 0) _circuits.Remove(peer);
            }
        }
    }

    /// <summary>Announces a connection to its destination; null if that does not accept it.</summary>
    private static async Task<PeerStream?> OpenAsync(
        PeerConnection connection, PeerId from, CircuitLimit? limit, CancellationToken cancellationToken)
    {
        PeerStream? stream = null;
        try
        {
            stream = await connection.NewStreamAsync(CircuitTransport.StopProtocol, cancellationToken);
            var request = new CircuitMessage { Type = CircuitMessage.Kind.Connect, Peer = from, Limit = limit };
            if ((await CircuitTransport.AskAsync(stream, request, stop: true, cancellationToken)).Status == CircuitStatus.Ok) return stream;
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            // The relay answers with the failure.
        }
        stream?.Reset();
        return null;
    }

    private async Task RelayAsync(PeerStream source, PeerStream target, CircuitLimit? limit, CancellationToken cancellationToken)
    {
        if (limit is null)
        {
            source.Class = target.Class = TrafficClass.Background;
            // The two peers cannot reorder what waits here, so their short calls would wait behind a wide window of content.
            source.FixWindow();
            target.FixWindow();
        }
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var expiry = new CancellationTokenSource(limit?.Duration ?? System.Threading.Timeout.InfiniteTimeSpan, _host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(end.Token, expiry.Token);
        try
        {
            await Task.WhenAll(CopyAsync(source, target, limit, both), CopyAsync(target, source, limit, both));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            source.Reset();
            target.Reset();
        }
    }

    private async Task CopyAsync(PeerStream from, PeerStream to, CircuitLimit? limit, CancellationTokenSource end)
    {
        try
        {
            ulong left = limit?.Data ?? ulong.MaxValue;
            while (true)
            {
                var read = await from.Input.ReadAsync(end.Token);
                if ((ulong)read.Buffer.Length > left) throw new FrameException("The connection carries more than the relay permits.");
                if (limit is null && !MayDetourBetween(from.RemotePeer, to.RemotePeer))
                    throw new FrameException("The peers may no longer use a detour.");
                left -= (ulong)read.Buffer.Length;
                foreach (var part in read.Buffer) to.Output.Write(part.Span);
                Interlocked.Add(ref _relayedBytes, read.Buffer.Length);
                from.Input.AdvanceTo(read.Buffer.End);
                await to.Output.FlushAsync(end.Token);
                if (!read.IsCompleted) continue;
                await to.CloseWriteAsync();
                return;
            }
        }
        catch
        {
            await end.CancelAsync();
            throw;
        }
    }

    private bool MayDetourBetween(PeerId one, PeerId other) => MayDetour is { } allows && allows(one) && allows(other);

    private bool TryCount(PeerId from, PeerId to)
    {
        lock (_lock)
        {
            if (_circuits.GetValueOrDefault(from) >= _options.MaxCircuitsPerPeer || _circuits.GetValueOrDefault(to) >= _options.MaxCircuitsPerPeer) return false;
            _circuits[from] = _circuits.GetValueOrDefault(from) + 1;
            _circuits[to] = _circuits.GetValueOrDefault(to) + 1;
            return true;
        }
    }

    private static CircuitMessage Status(CircuitStatus status) => new() { Type = CircuitMessage.Kind.Status, Status = status };

    private static Task AnswerAsync(PeerStream stream, CircuitStatus status, CancellationToken cancellationToken) =>
        CircuitTransport.SendAsync(stream, Status(status), stop: false, cancellationToken);
}
