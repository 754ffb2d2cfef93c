using Libp2p.Hosting;

namespace Libp2p.Relay;

/// <summary>
/// Keeps places at relays while no peer of the public network is connected to this host by its own dial, so that peers which cannot dial it have a way to begin. Any
/// connected peer that offers to relay will do.
/// </summary>
internal sealed class RelayReservations : IHostObserver, IAsyncDisposable
{
    /// <summary>Number of reservations to hold.</summary>
    public const int Wanted = 2;

    private const string ProtectionTag = "relay";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Retry = TimeSpan.FromMinutes(1);

    private readonly Libp2pHost _host;
    private readonly HostLog _log;
    private readonly Action<IReadOnlyList<Multiaddr>> _announce;
    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, IReadOnlyList<Multiaddr>> _relays = [];
    private readonly HashSet<PeerId> _refusing = [];
    private readonly HashSet<Task> _running = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly IDisposable _observing;

    public RelayReservations(Libp2pHost host, HostLog log, Action<IReadOnlyList<Multiaddr>> announce)
    {
        _host = host;
        _log = log;
        _announce = announce;
        _observing = host.Observe(this);
    }

    public void OnIdentified(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        if (!connection.IsOpen || connection.IsRelayed || _host.Reachability.IsPublic || !_host.Peerstore.Protocols(peer).Contains(CircuitTransport.HopProtocol)) return;
        lock (_lock)
        {
            if (_stopping.IsCancellationRequested || _relays.Count >= Wanted || _refusing.Contains(peer) || !_relays.TryAdd(peer, [])) return;
            _running.RemoveWhere(done => done.IsCompletedSuccessfully);
            _running.Add(Task.Run(() => UseAsync(connection)));
        }
    }

    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    /// <summary>Being reached proves nothing beyond the connection: a machine moves, and a router forgets a forwarded port.</summary>
    public void OnDisconnected(PeerConnection connection, bool last)
    {
        if (!connection.ProvesReachability || IsReached()) return;
        _host.Reachability.IsPublic = false;
        // Another connection may have arrived since the first look.
        if (IsReached()) _host.Reachability.IsPublic = true;
        else FindRelays();

        bool IsReached() => _host.Connections.Any(static other => other.ProvesReachability);
    }

    /// <summary>Uses a relay, and gives its place to another as soon as it is lost or refuses.</summary>
    private async Task UseAsync(PeerConnection relay)
    {
        var peer = relay.RemotePeer;
        _host.Protect(peer, ProtectionTag);
        bool failed = !await KeepAsync(relay);
        _host.Unprotect(peer, ProtectionTag);
        lock (_lock)
        {
            _relays.Remove(peer);
            if (failed) _refusing.Add(peer);
        }
        Announce();
        FindRelays();
        if (!failed) return;
        await Task.WhenAny(relay.Closed, Task.Delay(Retry, _host.Options.Time, _stopping.Token));
        lock (_lock) _refusing.Remove(peer);
        FindRelays();
    }

    private void FindRelays()
    {
        foreach (var connection in _host.Connections) OnIdentified(connection);
    }

    /// <summary>Holds a place until the connection to the relay ends. Returns false if a reservation fails.</summary>
    private async Task<bool> KeepAsync(PeerConnection relay)
    {
        bool reserved = false;
        var time = _host.Options.Time;
        try
        {
            while (relay.IsOpen && !_host.Reachability.IsPublic && !_stopping.IsCancellationRequested)
            {
                var reservation = await ReserveAsync(relay, reserved);
                reserved = true;
                Set(relay.RemotePeer, AddressesThrough(relay, reservation));
                // Renewed when half of it is over, as a renewal may fail.
                double half = (reservation.Expires - time.GetUtcNow()).TotalMinutes / 2;
                await Task.WhenAny(relay.Closed, Task.Delay(TimeSpan.FromMinutes(Math.Clamp(half, 1, 60)), time, _stopping.Token));
            }
            return true;
        }
        catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException)
        {
            if (!_stopping.IsCancellationRequested) _log.ReservationFailed(relay.RemotePeer, e.Message);
            return false;
        }
        finally
        {
            if (reserved) _host.Reachability.ReservationClosed();
        }
    }

    private async Task<CircuitReservation> ReserveAsync(PeerConnection relay, bool isRenewal)
    {
        var status = CircuitStatus.Unused;
        using var limit = new CancellationTokenSource(Timeout, _host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, _stopping.Token);
        try
        {
            await using var stream = await relay.NewStreamAsync(CircuitTransport.HopProtocol, both.Token);
            var answer = await CircuitTransport.AskAsync(stream, new CircuitMessage { Type = CircuitMessage.Kind.Reserve }, stop: false, both.Token);
            status = answer is { Status: CircuitStatus.Ok, Reservation: null } ? CircuitStatus.Unused : answer.Status;
            return answer is { Status: CircuitStatus.Ok, Reservation: { } reservation } ? reservation : throw new FrameException($"The relay refused a reservation: {answer.Status}.");
        }
        finally
        {
            _host.Reachability.Requested(isRenewal, status);
        }
    }

    private static IReadOnlyList<Multiaddr> AddressesThrough(PeerConnection relay, CircuitReservation reservation)
    {
        var named = reservation.Addresses.Where(a => !CircuitTransport.IsRelayed(a)).Select(a => a.WithPeer(relay.RemotePeer)).ToList();
        if (named.Count == 0) named.Add(relay.RemoteAddress.WithPeer(relay.RemotePeer));
        return [.. named.Select(a => a.Encapsulate(CircuitTransport.Circuit))];
    }

    private void Set(PeerId relay, IReadOnlyList<Multiaddr> addresses)
    {
        lock (_lock) _relays[relay] = addresses;
        Announce();
    }

    private void Announce()
    {
        lock (_lock) _announce([.. _relays.Values.SelectMany(a => a)]);
    }

    public async ValueTask DisposeAsync()
    {
        _observing.Dispose();
        await _stopping.CancelAsync();
        Task[] running;
        lock (_lock) running = [.. _running];
        await Task.WhenAll(running);
    }
}
