using Ipld;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Libp2p.Kademlia;

/// <summary>
/// A Kademlia DHT on a host: finds peers by id and providers of content, and serves such queries of other peers. Peers that list
/// <see cref="KademliaOptions.Protocol"/> in identify are probed and added to the routing table.
/// </summary>
public sealed partial class KademliaDht : IHostObserver, IAsyncDisposable
{
    private readonly Libp2pHost _host;
    private readonly KademliaOptions _options;
    private readonly KademliaLog _log;
    private readonly Lock _gate = new();
    private readonly RoutingTable _table;
    private readonly KademliaServer _server;
    private readonly HashSet<Task> _running = [];
    private readonly HashSet<PeerId> _probing = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly IDisposable _observing;
    private readonly ITimer _refreshTimer;
    private bool _serving;

    /// <summary>Registers on a host.</summary>
    public KademliaDht(Libp2pHost host, KademliaOptions? options = null, ILogger? logger = null)
    {
        _host = host;
        _options = options ?? new KademliaOptions();
        _log = new KademliaLog(logger ?? NullLogger.Instance);
        _table = new RoutingTable(host.Id, _options.BucketSize, _options.UsefulFor);
        _server = new KademliaServer(host.Id, _options, _table, GetKnownAddresses);
        if (_options.Server) Serve();
        _observing = host.Observe(this);
        foreach (var connection in host.Connections)
        {
            if (connection.Identified.IsCompleted) OnIdentified(connection);
        }
        _refreshTimer = host.Options.Time.CreateTimer(_ => Track(RefreshAsync()), null, _options.RefreshInterval, _options.RefreshInterval);
    }

    /// <summary>Peers in the routing table.</summary>
    public IReadOnlyList<PeerId> Peers
    {
        get
        {
            lock (_gate) return [.. _table.Peers];
        }
    }

    private void Serve()
    {
        lock (_gate)
        {
            if (_serving || _stopping.IsCancellationRequested) return;
            _serving = true;
        }
        _host.Handle(_options.Protocol, HandleStreamAsync);
    }

    /// <inheritdoc/>
    public void OnConnected(PeerConnection connection)
    {
        if (_options.ServeWhenReached && connection.ProvesReachability) Serve();
    }

    /// <inheritdoc/>
    public void OnIdentified(PeerConnection connection)
    {
        if (_host.Peerstore.Protocols(connection.RemotePeer).Contains(_options.Protocol)) Track(ProbeAsync(connection.RemotePeer));
        else Remove(connection.RemotePeer, "it does not speak the protocol");
    }

    /// <inheritdoc/>
    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    private DateTimeOffset Now => _host.Options.Time.GetUtcNow();

    private KnownPeerAddresses GetKnownAddresses(PeerId peer) => peer == _host.Id
        ? new KnownPeerAddresses(Usable(_host.AnnouncedAddresses()), false)
        : new KnownPeerAddresses(Usable(_host.Peerstore.Addresses(peer)), _host.IsConnected(peer));

    private IReadOnlyList<Multiaddr> Usable(IReadOnlyList<Multiaddr> addresses) => _options.PublicOnly ? [.. addresses.Where(a => a.IsPublic)] : addresses;

    /// <summary>Sends a query to a peer. If it responds, it is added to the routing table.</summary>
    private async Task ProbeAsync(PeerId peer)
    {
        lock (_gate)
        {
            if (_table.Contains(peer) || !_probing.Add(peer)) return;
        }
        try
        {
            await RequestAsync(peer, new KademliaMessage(KademliaMessageType.FindNode, peer.ToBytes()), _stopping.Token);
            int count;
            lock (_gate) count = _table.Count;
            if (count <= _options.BucketSize) await RefreshAsync();
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or TimeoutException)
        {
            Remove(peer, failure.Message);
        }
        finally
        {
            lock (_gate) _probing.Remove(peer);
        }
    }

    /// <summary>Queries the own id, and keys at each distance with known peers, to fill all buckets.</summary>
    private async Task RefreshAsync()
    {
        try
        {
            await FindClosestAsync(_host.Id.ToBytes(), _stopping.Token);
            var random = new byte[34];
            random[0] = 0x12;
            random[1] = 32;
            _host.Options.Random.NextBytes(random.AsSpan(2));
            await FindClosestAsync(random, _stopping.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or TimeoutException)
        {
            _log.RefreshFailed(failure.Message);
        }
    }

    private async Task HandleStreamAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        var peer = stream.RemotePeer;
        bool loopback = stream.Connection.RemoteAddress.IsLoopback;
        stream.Class = TrafficClass.Control;
        try
        {
            while (true)
            {
                using var idle = new CancellationTokenSource(_options.StreamIdleTimeout, _host.Options.Time);
                using var both = CancellationTokenSource.CreateLinkedTokenSource(idle.Token, cancellationToken);
                if (await stream.Input.ReadFrameBytesAsync(_options.MaxMessageSize, both.Token) is not { } frame) return;
                if (frame.Length == 0) continue;
                if (!KademliaMessage.TryParse(frame, out var request, out string reason)) throw new KademliaRequestException(reason);
                KademliaMessage? answer;
                lock (_gate) answer = _server.HandleMessage(peer, loopback, request, Now);
                if (request.Type == KademliaMessageType.AddProvider) RememberAddresses(request.ProviderPeers.Where(p => p.Peer == peer));
                if (answer is null) continue;
                stream.Output.WriteFrame(answer.Encode());
                await stream.Output.FlushAsync(both.Token);
            }
        }
        catch (Exception refused) when (refused is KademliaRequestException or FrameException)
        {
            _log.Refused(peer, refused.Message);
            stream.Reset();
        }
    }

    /// <summary>Sends a request to a peer. The peer is removed from the routing table if it fails.</summary>
    private async Task<KademliaMessage> RequestAsync(PeerId peer, KademliaMessage request, CancellationToken cancellationToken, bool answer = true)
    {
        using var limit = new CancellationTokenSource(_options.RequestTimeout, _host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            await using var stream = await _host.NewUnroutedStreamAsync(peer, _options.Protocol, both.Token);
            try
            {
                stream.Output.WriteFrame(request.Encode());
                await stream.Output.FlushAsync(both.Token);
                await stream.CloseWriteAsync();
                if (!answer) return request;
                byte[] frame = await stream.Input.ReadFrameBytesAsync(_options.MaxMessageSize, both.Token) ?? throw new FrameException("The peer closed the stream without an answer.");
                if (!KademliaMessage.TryParse(frame, out var message, out string reason)) throw new FrameException($"The peer's answer is malformed: {reason}.");
                if (message.Type != request.Type) throw new FrameException("The peer answered another question.");
                Add(peer);
                RememberAddresses(message.CloserPeers.Concat(message.ProviderPeers).Where(other => other.Peer != peer && other.Peer != _host.Id));
                return message;
            }
            catch
            {
                stream.Reset();
                throw;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            Remove(peer, "it does not answer");
            throw new TimeoutException($"Peer {peer} did not answer a DHT request within {_options.RequestTimeout.TotalSeconds:0.#} s.");
        }
        catch (IOException failure)
        {
            Remove(peer, failure.Message);
            throw;
        }
    }

    private void RememberAddresses(IEnumerable<KademliaPeer> peers)
    {
        foreach (var peer in peers)
        {
            var addresses = Usable(peer.Addresses);
            // A connected peer has announced its addresses itself; others may know old ones.
            if (addresses.Count > 0 && !_host.IsConnected(peer.Peer)) _host.Peerstore.AddAddresses(peer.Peer, addresses, AddressTtl.Temporary);
        }
    }

    private void Add(PeerId peer)
    {
        // Only servers belong into the table; clients do not serve queries.
        if (!_host.Peerstore.Protocols(peer).Contains(_options.Protocol)) return;
        if (_options.PublicOnly && Usable(_host.Peerstore.Addresses(peer)).Count == 0) return;
        lock (_gate)
        {
            bool known = _table.Contains(peer);
            if (!_table.Add(peer, Now) || known) return;
        }
        _log.PeerAdded(peer);
    }

    private void Remove(PeerId peer, string reason)
    {
        lock (_gate)
        {
            if (!_table.Contains(peer)) return;
            _table.Remove(peer);
        }
        _log.PeerRemoved(peer, reason);
    }

    /// <summary>Work in the background is awaited when this is disposed.</summary>
    private void Track(Task task)
    {
        if (task.IsCompletedSuccessfully) return;
        lock (_running)
        {
            _running.RemoveWhere(done => done.IsCompletedSuccessfully);
            _running.Add(task);
        }
    }

    /// <summary>Ends all queries; the host stays.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested) return;
        _observing.Dispose();
        await _refreshTimer.DisposeAsync();
        await _stopping.CancelAsync();
        bool serving;
        lock (_gate) serving = _serving;
        if (serving) _host.RemoveHandler(_options.Protocol);
        Task[] tasks;
        lock (_running) tasks = [.. _running];
        await Task.WhenAll(tasks);
    }
}
