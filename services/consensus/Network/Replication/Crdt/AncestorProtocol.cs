using Cluster.Consensus.Peering;
using Crdt;
using Libp2p;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Client and server of <c>/cluster-micro/ancestors/1.0.0</c>: sends DAG nodes with all their ancestors as one stream. v1.1.6 has only bitswap,
/// which costs one round trip per node of a chain. The request is a heads broadcast with the first nodes; the response contains the length-prefixed blocks in the
/// order of <see cref="AncestorTraversal"/>. The client resets the stream when it has enough.
/// </summary>
internal sealed class AncestorProtocol : IDisposable
{
    /// <summary>Name of the protocol, spoken by peers of this program.</summary>
    internal const string Protocol = "/cluster-micro/ancestors/1.0.0";

    /// <summary>Maximum number of streams served to trusted peers.</summary>
    internal const int MaxStreams = 8;

    /// <summary>Maximum number of streams served to other peers. They are counted apart, so that they never displace trusted ones.</summary>
    internal const int MaxUntrustedStreams = 4;

    /// <summary>Maximum number of served streams per peer: a second one may start before the end of the first is noticed.</summary>
    private const int MaxStreamsPerPeer = 2;

    private const int MaxRequestBytes = 1 << 18;

    /// <summary>As much as a bitswap message may have.</summary>
    private const int MaxBlockBytes = 4 << 20;

    /// <summary>Bytes that leave together.</summary>
    private const int FlushThreshold = 1 << 16;

    /// <summary>Time for which a failed peer is excluded.</summary>
    private static readonly TimeSpan FailedPeerBackoff = TimeSpan.FromSeconds(30);

    private readonly Libp2pHost _host;
    private readonly ICrdtReplica _replica;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, TimeSpan> _avoided = [];
    private int _trustedStreams;
    private int _untrustedStreams;

    internal AncestorProtocol(Libp2pHost host, ICrdtReplica replica, ILogger logger)
    {
        _host = host;
        _replica = replica;
        _logger = logger;
        host.Handle(Protocol, HandleStreamAsync, MaxStreamsPerPeer);
    }

    /// <summary>Number of served streams.</summary>
    internal int ActiveStreams => Volatile.Read(ref _trustedStreams) + Volatile.Read(ref _untrustedStreams);

    /// <inheritdoc cref="ICrdtNetwork.ReadAncestors"/>
    internal IAncestorReader? Read(IReadOnlyCollection<BlockId> blocks, PeerId? announcedBy)
    {
        if (announcedBy is { } author && ConnectionTo(author) is { } connection)
            return new Reader(this, connection, blocks);
        foreach (var peer in _host.ConnectedPeers)
        {
            if (ConnectionTo(peer) is { } other)
                return new Reader(this, other, blocks);
        }

        return null;
    }

    /// <summary>Removes the protocol handler.</summary>
    public void Dispose() => _host.RemoveHandler(Protocol);

    /// <summary>Returns the connection to a peer that supports the protocol and is not excluded.</summary>
    private PeerConnection? ConnectionTo(PeerId peer)
    {
        if (!_replica.IsTrusted(peer) || !_host.Peerstore.Protocols(peer).Contains(Protocol) || IsInBackoff(peer))
            return null;
        return _host.ConnectionsTo(peer).FirstOrDefault(static connection => connection.IsOpen);
    }

    private bool IsInBackoff(PeerId peer)
    {
        lock (_lock)
        {
            if (!_avoided.TryGetValue(peer, out var until))
                return false;
            if (_host.Options.Time.GetElapsedTime(0) < until)
                return true;
            _avoided.Remove(peer);
            return false;
        }
    }

    private void MarkFailed(PeerId peer)
    {
        lock (_lock)
            _avoided[peer] = _host.Options.Time.GetElapsedTime(0) + FailedPeerBackoff;
    }

    private async Task HandleStreamAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        // Bitswap gives every connected peer the same blocks, at a much higher cost.
        var isTrusted = _replica.IsTrusted(stream.RemotePeer);
        var streams = Interlocked.Increment(ref isTrusted ? ref _trustedStreams : ref _untrustedStreams);
        try
        {
            if (streams > (isTrusted ? MaxStreams : MaxUntrustedStreams))
                stream.Reset(StreamErrorCode.ResourceLimitExceeded);
            else
                await SendAncestorsAsync(stream, cancellationToken);
        }
        catch (Exception e) when (e is CrdtFormatException or FrameException)
        {
            PeeringLog.AncestorsNotAsked(_logger, stream.RemotePeer, e.Message);
            stream.Reset();
        }
        finally
        {
            Interlocked.Decrement(ref isTrusted ? ref _trustedStreams : ref _untrustedStreams);
        }
    }

    private async Task SendAncestorsAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        // The streams are few and any peer may take one, so a request that stands still gets little time.
        using var watch = stream.Watch(cancellationToken);
        watch.StuckTimeout = TransferWatch.SlowTimeout;
        if (await stream.Input.ReadFrameBytesAsync(MaxRequestBytes, watch.Token) is not { } question)
            throw new FrameException("The stream ends before its question.");
        watch.StuckTimeout = TransferWatch.DefaultStuckTimeout;
        var walk = new AncestorTraversal(_replica.Blocks);
        foreach (var block in HeadsBroadcast.Parse(question))
            await walk.BeginAsync(block, cancellationToken);
        while (await walk.NextAsync(cancellationToken) is { } block)
        {
            stream.Output.WriteFrame(block.Span);
            if (stream.Output.UnflushedBytes >= FlushThreshold)
                await stream.Output.FlushAsync(watch.Token);
        }

        await stream.Output.FlushAsync(watch.Token);
        await stream.CloseWriteAsync();
    }

    /// <summary>One request and its response.</summary>
    private sealed class Reader(AncestorProtocol streams, PeerConnection connection, IReadOnlyCollection<BlockId> blocks) : IAncestorReader
    {
        private PeerStream? _stream;

        public PeerId Peer => connection.RemotePeer;

        public void MarkFailed() => streams.MarkFailed(Peer);

        public async ValueTask<ReadOnlyMemory<byte>?> NextAsync(CancellationToken cancellationToken)
        {
            // Time counts only while something is waited for. A slow stream is given up, because other peers and bitswap have the blocks too.
            using var watch = new TransferWatch(null, streams._host.Options.Time, cancellationToken) { StuckTimeout = TransferWatch.SlowTimeout };
            watch.Follow(null, () => _stream?.Progress ?? 0);
            try
            {
                _stream ??= await RequestAsync(watch.Token);
                return await _stream.Input.ReadFrameBytesAsync(MaxBlockBytes, watch.Token) is { } block ? block : (ReadOnlyMemory<byte>?)null;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                MarkFailed();
                throw new TimeoutException($"{Peer} was silent for {TransferWatch.SlowTimeout.TotalSeconds} s");
            }
            catch (IOException e) when (e is not ConnectionClosedException)
            {
                // The peer rejected the request or sent an invalid block. (After a lost connection it may be available again immediately.)
                MarkFailed();
                throw;
            }
        }

        public ValueTask DisposeAsync()
        {
            _stream?.Reset();
            return default;
        }

        private async Task<PeerStream> RequestAsync(CancellationToken cancellationToken)
        {
            var stream = await connection.NewStreamAsync(Protocol, cancellationToken);
            try
            {
                stream.Output.WriteFrame(HeadsBroadcast.Encode(blocks));
                await stream.Output.FlushAsync(cancellationToken);
                await stream.CloseWriteAsync();
                return stream;
            }
            catch
            {
                stream.Reset();
                throw;
            }
        }
    }
}
