using Libp2p.Hosting;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Libp2p.Pubsub;

/// <summary>Result of validating a message.</summary>
public enum Validation
{
    /// <summary>Delivered and relayed.</summary>
    Accept,

    /// <summary>Dropped.</summary>
    Reject,
}

/// <summary>
/// gossipsub on a host: opens a stream to every peer that supports it, maintains the meshes and delivers each message once. Messages
/// are signed, and only those with a valid signature are accepted (strict signing).
/// </summary>
public sealed class Gossipsub : IHostObserver, IAsyncDisposable
{
    /// <summary>Messages that wait for one subscriber at most; then the oldest are dropped.</summary>
    public const int SubscriberQueue = 4096;

    /// <summary>Concurrent dials of peers that others named; further ones are left out.</summary>
    private const int MaxExchangeDials = 64;

    /// <summary>Well below the length of a peer's queue, which a long frame must not fill at once.</summary>
    private const int MaxDeliveredTogether = 16;

    private readonly Libp2pHost _host;
    private readonly GossipsubOptions _options;
    private readonly IReadOnlyList<string> _protocols;
    private readonly GossipsubLog _log;
    private readonly GossipsubMetrics _metrics = new();
    private readonly GossipsubCore _core;
    private readonly Lock _gate = new();
    private readonly Dictionary<PeerId, OutboundRpcStream> _outbound = [];
    private readonly Dictionary<PeerId, PeerStream> _inbound = [];
    private readonly HashSet<PeerId> _heard = []; // connected peers that have opened a stream before
    private readonly Dictionary<string, List<PubsubSubscription>> _subscriptions = [];
    private readonly Dictionary<string, Func<PubsubMessage, PeerId, Validation>> _validators = [];
    private readonly HashSet<Task> _running = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly IDisposable _observing;
    private ulong _sequence;
    private int _exchangeDials;

    /// <summary>Registers on a host and begins to gossip.</summary>
    public Gossipsub(Libp2pHost host, GossipsubOptions? options = null, ILogger? logger = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        _host = host;
        _options = options ?? new GossipsubOptions();
        _protocols = _options.PatchesFrames ? [PubsubProtocols.Patched, .. PubsubProtocols.All] : PubsubProtocols.All;
        _log = new GossipsubLog(logger ?? NullLogger.Instance);
        _core = new GossipsubCore(host.Id, _options, host.Options.Random)
        {
            SignedPeerRecordOf = peer => host.Peerstore.SignedRecord(peer) ?? ReadOnlyMemory<byte>.Empty,
            MeshChanged = OnMeshChanged,
        };
        // Starts at the clock's nanoseconds, so that a restarted peer does not repeat numbers that others remember.
        _sequence = (ulong)(host.Options.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * 100;
        foreach (var protocol in _protocols) host.Handle(protocol, ReceiveAsync);
        _observing = host.Observe(this);
        foreach (var connection in host.Connections)
            if (connection.Identified.IsCompleted) OnIdentified(connection);
        Track(HeartbeatAsync());
    }

    /// <summary>The largest payload of a message, in bytes.</summary>
    public int MaxDataLength => _options.MaxRpcSize - 1024;

    /// <summary>Peers gossiped with.</summary>
    public IReadOnlyList<PeerId> Peers
    {
        get
        {
            lock (_gate) return [.. _outbound.Keys];
        }
    }

    /// <summary>Peers in the mesh of a topic.</summary>
    public IReadOnlyList<PeerId> MeshOf(string topic)
    {
        lock (_gate) return [.. _core.MeshOf(topic)];
    }

    /// <summary>Peers that subscribe to a topic.</summary>
    public IReadOnlyList<PeerId> PeersOf(string topic)
    {
        lock (_gate) return [.. _core.PeersOf(topic)];
    }

    /// <summary>Sets the validator of a topic. It runs before messages are delivered and relayed, on any thread, and must be fast.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="validator">Receives the message and its author.</param>
    public void SetValidator(string topic, Func<PubsubMessage, PeerId, Validation> validator)
    {
        lock (_gate) _validators[topic] = validator;
    }

    /// <summary>
    /// Raised when gossip with a peer starts on a subscribed topic. Later messages reach the peer if it is in the mesh. Handlers run under
    /// the lock of gossipsub: they must return immediately and not publish.
    /// </summary>
    public event Action<string, PeerId>? PeerJoined;

    /// <summary>Joins a topic.</summary>
    public PubsubSubscription Subscribe(string topic)
    {
        var subscription = new PubsubSubscription(topic, SubscriberQueue, () => _log.SubscriberLags(topic), Unsubscribe);
        lock (_gate)
        {
            if (!_subscriptions.TryGetValue(topic, out var list)) _subscriptions.Add(topic, list = []);
            list.Add(subscription);
            var output = new GossipsubOutput();
            _core.Subscribe(topic, Now, output);
            Apply(output);
        }
        return subscription;
    }

    /// <summary>Signs and sends a message, and delivers it to local subscribers.</summary>
    /// <returns>The number of peers it was sent to; gossip may reach more.</returns>
    /// <exception cref="ArgumentException">The message exceeds the size of a frame.</exception>
    public int Publish(string topic, ReadOnlyMemory<byte> data) => PublishAll(topic, [data]);

    /// <summary>Signs several messages and sends them together, which costs each receiver less than getting them one by one.</summary>
    /// <returns>The number of peers that the last one was sent to.</returns>
    /// <exception cref="ArgumentException">A message is longer than <see cref="MaxDataLength"/>. None is sent then.</exception>
    public int PublishAll(string topic, IReadOnlyList<ReadOnlyMemory<byte>> data)
    {
        if (data.Any(each => each.Length > MaxDataLength))
            throw new ArgumentException($"A message has at most {MaxDataLength} bytes.", nameof(data));
        var messages = data.Select(each => PubsubMessage.Create(_host.Options.Key, topic, each, Interlocked.Increment(ref _sequence)))
            .ToArray();
        lock (_gate)
        {
            var (output, sent) = (new GossipsubOutput(), 0);
            foreach (var message in messages)
            {
                _metrics.Counted("published");
                sent = _core.Publish(message, Now, output);
            }
            Apply(output);
            return sent;
        }
    }

    /// <inheritdoc/>
    public void OnIdentified(PeerConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var protocols = _host.Peerstore.Protocols(connection.RemotePeer);
        if (PubsubProtocols.All.Any(protocols.Contains)) Track(SendAsync(connection));
    }

    /// <inheritdoc/>
    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    /// <inheritdoc/>
    public void OnDisconnected(PeerConnection connection, bool last)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var peer = connection.RemotePeer;
        if (!last) return;
        lock (_gate)
        {
            // The peer has reconnected already; its state belongs to the new connection.
            if (_host.IsConnected(peer)) return;
            _core.ForgetPeer(peer);
            _heard.Remove(peer);
            if (_outbound.TryGetValue(peer, out var gossip) && gossip.Connection == connection) _outbound.Remove(peer);
        }
    }

    private DateTimeOffset Now => _host.Options.Time.GetUtcNow();

    /// <summary>Our own stream to a peer, from its opening to its end. A peer that resets it gets one more try per connection.</summary>
    private async Task SendAsync(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        for (var attempt = 0; attempt < 2 && connection.IsOpen && !_stopping.IsCancellationRequested; attempt++)
        {
            OutboundRpcStream? gossip = null;
            try
            {
                bool isInDoubt;
                lock (_gate)
                {
                    if (IsServed(connection)) return;
                    isInDoubt = _outbound.GetValueOrDefault(peer) is { Connection: { IsOpen: true, IsDoubted: true } };
                }
                if (isInDoubt)
                {
                    // After simultaneous dials both connections work, and changing the stream would cost the place in the meshes.
                    await Task.Delay(PeerConnection.DoubtInterval, _host.Options.Time, _stopping.Token);
                    lock (_gate)
                    {
                        if (IsServed(connection)) return;
                    }
                }
                var stream = await connection.NewStreamAsync(_protocols, _stopping.Token);
                stream.Class = TrafficClass.Control;
                gossip = new OutboundRpcStream(stream, _options.OutboundQueue, () => Dropped(peer));
                lock (_gate)
                {
                    if (IsServed(connection))
                    {
                        stream.Reset();
                        return;
                    }
                    _outbound[peer] = gossip;
                    var output = new GossipsubOutput();
                    _core.AddPeer(peer, stream.Protocol, gossip.Outbound, Now, output);
                    Apply(output);
                }
                _log.PeerAdded(peer, stream.Protocol);
                var reason = await gossip.RunAsync(_stopping.Token);
                _log.PeerRemoved(peer, reason);
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException or TimeoutException)
            {
                _log.PeerRemoved(peer, failure.Message);
            }
            finally
            {
                lock (_gate)
                {
                    if (gossip is not null && _outbound.GetValueOrDefault(peer) == gossip)
                    {
                        _outbound.Remove(peer);
                        _core.RemovePeer(peer);
                    }
                }
            }
        }
        // Several connections to one peer are usual after simultaneous dials: when this one has ended, another carries on.
        if (!_stopping.IsCancellationRequested && _host.ConnectionsTo(peer).FirstOrDefault(other => other.IsOpen && other != connection) is { } next) OnIdentified(next);
    }

    /// <summary>Whether a stream to the peer of a connection is open on that connection, or on another that is as good.</summary>
    private bool IsServed(PeerConnection connection) =>
        _outbound.TryGetValue(connection.RemotePeer, out var gossip)
        && gossip.Connection.IsOpen && !gossip.Connection.IsWorseThan(connection);

    /// <summary>A stream that a peer opened to us: read only. A second one replaces the first.</summary>
    private async Task ReceiveAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        var peer = stream.RemotePeer;
        PeerStream? former;
        lock (_gate)
        {
            _inbound.TryGetValue(peer, out former);
            _inbound[peer] = stream;
            if (!_heard.Add(peer))
            {
                var output = new GossipsubOutput();
                _core.Repeat(peer, output);
                Apply(output);
            }
        }
        former?.Reset();
        try
        {
            var patcher = stream.Protocol == PubsubProtocols.Patched ? new FramePatcher() : null;
            var maxLength = _options.MaxRpcSize + (patcher is null ? 0 : FramePatcher.MaxOverhead);
            while (await stream.Input.ReadFrameBytesAsync(maxLength, cancellationToken) is { } packet)
            {
                if (packet.Length == 0) continue;
                if ((patcher is null ? packet : patcher.Unpack(packet)) is not { } frame || !PubsubRpc.TryParse(frame, out var rpc))
                {
                    _log.Garbage(peer, "a frame is no protobuf");
                    stream.Reset();
                    return;
                }
                Handle(peer, rpc);
            }
        }
        catch (FrameException garbage)
        {
            _log.Garbage(peer, garbage.Message);
            stream.Reset();
        }
        finally
        {
            lock (_gate)
            {
                if (_inbound.GetValueOrDefault(peer) == stream) _inbound.Remove(peer);
            }
        }
    }

    private void Handle(PeerId peer, PubsubRpc rpc)
    {
        List<PubsubMessage> unseen = [];
        lock (_gate)
        {
            var output = new GossipsubOutput();
            _core.Receive(peer, rpc, Now, output);
            Apply(output);
            foreach (var message in rpc.Publish)
            {
                if (_core.Wants(message)) unseen.Add(message);
                else _metrics.Counted("duplicate");
            }
        }
        List<(PubsubMessage Message, bool IsAccepted)> verified = [];
        foreach (var message in unseen)
        {
            // Signatures are verified outside of the lock: they cost more than all else.
            if (!message.Verify(out var author, out var reason))
            {
                _metrics.Counted("refused");
                _log.MessageRefused(peer, reason);
                continue;
            }
            var accepted = Validate(message, author) == Validation.Accept;
            _metrics.Counted(accepted ? "delivered" : "refused");
            verified.Add((message, accepted));
            if (verified.Count == MaxDeliveredTogether) Deliver(peer, verified);
        }
        Deliver(peer, verified);
    }

    /// <summary>Delivers and relays messages together, so that those of one frame stay in one frame. Empties the list.</summary>
    private void Deliver(PeerId from, List<(PubsubMessage Message, bool IsAccepted)> verified)
    {
        if (verified.Count == 0) return;
        lock (_gate)
        {
            var output = new GossipsubOutput();
            foreach (var (message, isAccepted) in verified)
            {
                if (isAccepted) _core.Deliver(message, from, Now, output);
                else _core.Refuse(message, Now);
            }
            Apply(output);
        }
        verified.Clear();
    }

    private Validation Validate(PubsubMessage message, PeerId author)
    {
        Func<PubsubMessage, PeerId, Validation>? validator;
        lock (_gate) _validators.TryGetValue(message.Topic, out validator);
        try
        {
            return validator?.Invoke(message, author) ?? Validation.Accept;
        }
        catch (Exception failure)
        {
            _log.ValidatorFailed(failure, message.Topic);
            return Validation.Reject;
        }
    }

    private async Task HeartbeatAsync()
    {
        try
        {
            await Task.Delay(_options.HeartbeatInitialDelay, _host.Options.Time, _stopping.Token);
            using var timer = new PeriodicTimer(_options.HeartbeatInterval, _host.Options.Time);
            do
            {
                lock (_gate)
                {
                    var output = new GossipsubOutput();
                    _core.Heartbeat(Now, output);
                    Apply(output);
                }
            }
            while (await timer.WaitForNextTickAsync(_stopping.Token));
        }
        catch (OperationCanceledException)
        {
            // The host's gossip ends.
        }
        catch (Exception failure)
        {
            _log.HeartbeatFailed(failure);
            throw;
        }
    }

    /// <summary>Executes the output of the core. Called under the lock, so that frames keep their order.</summary>
    private void Apply(GossipsubOutput output)
    {
        foreach (var (peer, rpc) in output.Frames)
            if (!rpc.IsEmpty && _outbound.TryGetValue(peer, out var gossip)) gossip.Enqueue(rpc);
        foreach (var message in output.Deliveries)
            if (_subscriptions.TryGetValue(message.Topic, out var list))
                foreach (var subscription in list) subscription.Deliver(message);
        foreach (var (topic, peer) in output.Joined) PeerJoined?.Invoke(topic, peer);
        foreach (var exchanged in output.Exchanged)
        {
            // Any peer may name any number of others.
            if (_exchangeDials >= MaxExchangeDials) break;
            _exchangeDials++;
            Track(ConnectAsync(exchanged));
        }
    }

    /// <summary>Connections that carry a mesh are not trimmed.</summary>
    private void OnMeshChanged(string topic, PeerId peer, bool joined)
    {
        string tag = "pubsub:" + topic;
        if (joined) _host.Protect(peer, tag);
        else _host.Unprotect(peer, tag);
    }

    private async Task ConnectAsync(ExchangedPeer exchanged)
    {
        await Task.Yield();
        try
        {
            await DialAsync(exchanged);
        }
        finally
        {
            lock (_gate) _exchangeDials--;
        }
    }

    private async Task DialAsync(ExchangedPeer exchanged)
    {
        if (!PeerId.TryFromBytes(exchanged.PeerId.Span, out var peer, out _) || peer == _host.Id || _host.IsConnected(peer)) return;
        if (PeerRecord.TryOpen(exchanged.SignedPeerRecord.Span, out var record) && record.Peer == peer)
            _host.Peerstore.AddAddresses(peer, record.Addresses, AddressTtl.Temporary);
        if (_host.Peerstore.Addresses(peer).Count == 0) return;
        try
        {
            await _host.DialAsync(peer, _stopping.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            _log.ExchangeFailed(failure.Message);
        }
    }

    private void Dropped(PeerId peer)
    {
        _metrics.FrameDropped();
        _log.FrameDropped(peer);
    }

    private void Unsubscribe(PubsubSubscription subscription)
    {
        lock (_gate)
        {
            if (!_subscriptions.TryGetValue(subscription.Topic, out var list) || !list.Remove(subscription) || list.Count > 0) return;
            _subscriptions.Remove(subscription.Topic);
            var output = new GossipsubOutput();
            _core.Unsubscribe(subscription.Topic, Now, output);
            Apply(output);
        }
    }

    /// <summary>Work in the background is awaited when this is disposed.</summary>
    private void Track(Task task)
    {
        if (task.IsCompletedSuccessfully) return;
        lock (_gate)
        {
            _running.RemoveWhere(done => done.IsCompletedSuccessfully);
            _running.Add(task);
        }
    }

    /// <summary>Ends all gossip; the host stays.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested) return;
        _observing.Dispose();
        foreach (var protocol in _protocols) _host.RemoveHandler(protocol);
        await _stopping.CancelAsync();
        Task[] tasks;
        PeerStream[] streams;
        lock (_gate)
        {
            tasks = [.. _running];
            streams = [.. _inbound.Values];
        }
        foreach (var stream in streams) stream.Reset();
        await Task.WhenAll(tasks);
        _metrics.Dispose();
    }
}
