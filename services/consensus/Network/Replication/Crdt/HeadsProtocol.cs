using Cluster.Consensus.Peering;
using Cluster.Hosting.Workers;
using Libp2p;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Client and server of <c>/cluster-micro/heads/1.0.0</c>: requests the heads of a trusted peer as soon as it is connected. With v1.1.6 a joining peer waits for
/// the next broadcast, up to a minute. Opening the stream is the request; the response is one length-prefixed heads broadcast, empty without heads.
/// </summary>
internal sealed class HeadsProtocol : IHostObserver, IAsyncDisposable
{
    /// <summary>Name of the protocol, spoken by peers of this program.</summary>
    internal const string Protocol = "/cluster-micro/heads/1.0.0";

    /// <summary>As many bytes as a gossiped broadcast may have.</summary>
    private const int MaxResponseBytes = 1 << 20;

    private const int MaxAskedPeers = 32;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Time for the other peers after the first has responded, which may itself have been away.</summary>
    private static readonly TimeSpan StragglerTimeout = TimeSpan.FromSeconds(1);

    private readonly Libp2pHost _host;
    private readonly ICrdtReplica _replica;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly IDisposable _observing;
    private readonly Lock _lock = new();
    private readonly HashSet<Task> _asking = [];

    // The connection of the last request to each peer: an identify push is no reason for another one.
    private readonly Dictionary<PeerId, PeerConnection> _asked = [];

    internal HeadsProtocol(Libp2pHost host, ICrdtReplica replica, ILogger logger)
    {
        _host = host;
        _replica = replica;
        _logger = logger;
        host.Handle(Protocol, SendHeadsAsync);
        _observing = host.Observe(this);
    }

    /// <inheritdoc/>
    public void OnIdentified(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        if (!_replica.IsTrusted(peer) || !_host.Peerstore.Protocols(peer).Contains(Protocol))
            return;
        lock (_lock)
        {
            if (_stopping.IsCancellationRequested || (_asked.TryGetValue(peer, out var known) && known.IsOpen))
                return;
            _asked[peer] = connection;
            _asking.RemoveWhere(static task => task.IsCompletedSuccessfully);
            _asking.Add(Task.Run(() => RequestHeadsAsync(connection)));
        }
    }

    /// <inheritdoc/>
    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    /// <inheritdoc/>
    public void OnDisconnected(PeerConnection connection, bool last)
    {
        lock (_lock)
        {
            if (_asked.TryGetValue(connection.RemotePeer, out var known) && known == connection)
                _asked.Remove(connection.RemotePeer);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _observing.Dispose();
        _host.RemoveHandler(Protocol);
        await _stopping.CancelAsync();
        Task[] asking;
        lock (_lock)
            asking = [.. _asking];
        await Task.WhenAll(asking);
    }

    /// <inheritdoc cref="ICrdtNetwork.RequestHeadsAsync"/>
    internal async Task<IReadOnlyList<byte[]>?> RequestAllAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(RequestTimeout, _host.Options.Time, cancellationToken);
        var peers = _host.ConnectedPeers.Union(_host.Peerstore.PeersWithAddresses()).Where(CanBeAsked).Take(MaxAskedPeers).ToArray();
        var responses = await Task.WhenAll(peers.Select(AskAsync));
        cancellationToken.ThrowIfCancellationRequested();

        // The attempt may have shown that all of them run v1.1.6, which changes no users or keys.
        return peers.Any(CanBeAsked) ? [.. responses.OfType<byte[]>()] : null;

        async Task<byte[]?> AskAsync(PeerId peer)
        {
            var heads = await RequestHeadsAsync(peer, token => _host.NewStreamAsync(peer, Protocol, token), deadline.Token);
            if (heads is not null)
                deadline.Restart(StragglerTimeout);
            return heads;
        }
    }

    private bool CanBeAsked(PeerId peer) =>
        peer != _host.Id && _replica.IsTrusted(peer) && _host.Peerstore.Protocols(peer) is var known && (known.Count == 0 || known.Contains(Protocol));

    private async Task SendHeadsAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        stream.Class = TrafficClass.Control;
        stream.Output.WriteFrame(_replica.CurrentHeads().Span);
        await stream.CloseWriteAsync();
    }

    private async Task RequestHeadsAsync(PeerConnection connection)
    {
        using var deadline = new Deadline(RequestTimeout, _host.Options.Time, _stopping.Token);
        await RequestHeadsAsync(connection.RemotePeer, token => connection.NewStreamAsync(Protocol, token), deadline.Token);
    }

    /// <summary>Passes the heads of a peer to the replica and returns them; null if it does not respond.</summary>
    private async Task<byte[]?> RequestHeadsAsync(PeerId peer, Func<CancellationToken, Task<PeerStream>> openAsync, CancellationToken cancellationToken)
    {
        try
        {
            await using var stream = await openAsync(cancellationToken);
            await stream.CloseWriteAsync();
            var heads = await stream.Input.ReadFrameBytesAsync(MaxResponseBytes, cancellationToken);
            if (heads is { Length: > 0 })
                _replica.HeadsAnnounced(peer, heads);
            return heads;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or TimeoutException)
        {
            // The next broadcast contains the same heads.
            PeeringLog.HeadsNotTold(_logger, peer, e.Message);
            return null;
        }
    }
}
