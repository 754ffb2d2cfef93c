using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Cluster.Pinset.RaftStore;
using Libp2p;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Carries the messages of the Raft library on streams of the cluster's own host, so that secret, identities and addresses are those of all other protocols.
/// </summary>
internal sealed class RaftTransport : IConnectionFactory, IConnectionListenerFactory, IConnectionListener
{
    /// <summary>Name of the protocol, spoken by peers of this program.</summary>
    internal const string Protocol = "/cluster-micro/raft/1.0.0";

    /// <summary>The library keeps one connection to each member; those of a broken request may linger for a moment.</summary>
    private const int MaxStreamsPerPeer = 16;

    private const int BlockBytes = 64 << 10;

    private static readonly TimeSpan FailureDelay = TimeSpan.FromMilliseconds(50);

    private readonly Libp2pHost _host;
    private readonly RaftClusterGuard _guard;
    private readonly TimeSpan _voteTimeout;
    private readonly RaftProgress _progress;
    private readonly ConcurrentDictionary<PeerStream, RaftIdentity> _admitted = new();
    private readonly Channel<StreamConnection> _incoming = Channel.CreateBounded<StreamConnection>(64);

    internal RaftTransport(Libp2pHost host, RaftClusterGuard guard, TimeSpan voteTimeout, RaftProgress progress)
    {
        _host = host;
        _guard = guard;
        _voteTimeout = voteTimeout;
        _progress = progress;
        EndPoint = new RaftEndPoint(host.Id);
    }

    /// <inheritdoc/>
    public EndPoint EndPoint { get; }

    // Boxed, because another thread could see one half of a PeerId? without the other.
    private volatile Tuple<PeerId>? _lastCaller;
    private Tuple<PeerId>? _firstCaller;
    private volatile bool _hadOtherCallers;

    /// <summary>The peer that opened the last stream. A peer that was not added yet is only called by the leader, whom it does not know.</summary>
    internal PeerId? LastCaller => _lastCaller?.Item1;

    /// <summary>The peer that opened all streams so far; null if there is none, or more than one.</summary>
    internal PeerId? OnlyCaller => _hadOtherCallers ? null : Volatile.Read(ref _firstCaller)?.Item1;

    /// <summary>Ends the streams of peers that turn out to be in another cluster, after the local identity has changed or the log has forked.</summary>
    internal void ResetForeignStreams()
    {
        foreach (var (stream, identity) in _admitted)
        {
            if (_guard.ConflictsWith(identity))
                stream.Reset();
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            return await AdmitAsync(await _host.NewStreamAsync(((RaftEndPoint)endpoint).Peer, Protocol, cancellationToken), inbound: false, cancellationToken);
        }
        catch (IOException)
        {
            // The library tries again at once.
            await Task.Delay(FailureDelay, _host.Options.Time, cancellationToken);
            throw;
        }
    }

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        _host.Handle(Protocol, ServeAsync, MaxStreamsPerPeer);
        return new(this);
    }

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await _incoming.Reader.ReadAsync(cancellationToken);
        }
        catch (ChannelClosedException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        if (_incoming.Writer.TryComplete())
            _host.RemoveHandler(Protocol);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => UnbindAsync();

    /// <summary>Checks the peer once the stream is open, so that the result is that of the process at its other end.</summary>
    private async Task<StreamConnection> AdmitAsync(PeerStream stream, bool inbound, CancellationToken cancellationToken)
    {
        try
        {
            _admitted[stream] = await _guard.CheckAsync(stream.RemotePeer, inbound, cancellationToken);
        }
        catch when (!inbound)
        {
            stream.Reset();
            throw;
        }

        ResetForeignStreams(); // the local identity may have changed since the check
        var bytes = new RaftStream(stream, _voteTimeout, _progress, _host.Options.Time);
        return new StreamConnection(stream, bytes, EndPoint, Release);

        void Release()
        {
            _admitted.TryRemove(stream, out _);
            bytes.Dispose();
        }
    }

    /// <summary>The stream belongs to the host for as long as this runs.</summary>
    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        StreamConnection connection;
        try
        {
            connection = await AdmitAsync(stream, inbound: true, cancellationToken);
        }
        catch (IOException)
        {
            // The guard logs another cluster. The sender's library tries again at once.
            await Task.Delay(FailureDelay, _host.Options.Time, cancellationToken);
            stream.Reset();
            return;
        }

        _lastCaller = new(stream.RemotePeer);
        if (Interlocked.CompareExchange(ref _firstCaller, new(stream.RemotePeer), null) is { } first && first.Item1 != stream.RemotePeer)
            _hadOtherCallers = true;
        if (!_incoming.Writer.TryWrite(connection))
        {
            stream.Reset(StreamErrorCode.ResourceLimitExceeded);
            await connection.DisposeAsync();
            return;
        }

        using var stopping = cancellationToken.UnsafeRegister(static state => ((StreamConnection)state!).Abort(), connection);
        await connection.Ended;
    }

    private sealed class StreamConnection : ConnectionContext
    {
        private readonly PeerStream _stream;
        private readonly Action _release;
        private readonly CancellationTokenSource _closed;
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal StreamConnection(PeerStream stream, Stream bytes, EndPoint local, Action release)
        {
            _stream = stream;
            _release = release;
            _closed = CancellationTokenSource.CreateLinkedTokenSource(stream.Aborted);
            LocalEndPoint = local;
            RemoteEndPoint = new RaftEndPoint(stream.RemotePeer);
            ConnectionClosed = _closed.Token;

            // The library takes the length of Output.GetSpan() for the size of its blocks.
            Transport = new RaftPipe(
                PipeReader.Create(bytes, new StreamPipeReaderOptions(bufferSize: BlockBytes, minimumReadSize: 4096, leaveOpen: true)),
                PipeWriter.Create(bytes, new StreamPipeWriterOptions(minimumBufferSize: BlockBytes, leaveOpen: true)));
        }

        /// <summary>Completes when the library has let go of the connection.</summary>
        internal Task Ended => _ended.Task;

        public override string ConnectionId { get; set; } = string.Empty;

        public override IFeatureCollection Features { get; } = new FeatureCollection();

        public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

        public override IDuplexPipe Transport { get; set; }

        public override void Abort(ConnectionAbortedException abortReason)
        {
            _stream.Reset();
            End();
        }

        public override ValueTask DisposeAsync()
        {
            // Requests are never left half sent on purpose: nobody waits for the rest.
            _stream.Reset();
            End();
            return base.DisposeAsync();
        }

        private void End()
        {
            _release();
            if (_ended.TrySetResult())
                _closed.Cancel();
        }
    }
}
