using System.Threading.Channels;
using Libp2p.Hosting;

namespace Libp2p.Pubsub;

/// <summary>The outbound stream to a peer. It is only written to; a read that returns means that the stream has ended.</summary>
internal sealed class OutboundRpcStream
{
    private readonly PeerStream _stream;
    private readonly Channel<PubsubRpc> _queue;
    private readonly Lock _lock = new();
    private readonly PendingState _state = new();
    private readonly FramePatcher? _patcher;

    public OutboundRpcStream(PeerStream stream, int capacity, Action dropped)
    {
        _stream = stream;
        _patcher = stream.Protocol == PubsubProtocols.Patched ? new() : null;
        _queue = Channel.CreateBounded<PubsubRpc>(new BoundedChannelOptions(capacity) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true },
            lost =>
            {
                // An empty frame only wakes the writer, which is awake with a full queue.
                if (!lost.IsEmpty) dropped();
            });
    }

    public PeerConnection Connection => _stream.Connection;

    public bool Outbound => !_stream.Connection.IsInbound;

    /// <summary>Queues a frame. With a full queue its messages and offers are dropped, but no subscription, GRAFT or PRUNE.</summary>
    public void Enqueue(PubsubRpc rpc)
    {
        lock (_lock) rpc = _state.TakeFrom(rpc);
        _queue.Writer.TryWrite(rpc);
    }

    /// <summary>Writes frames until the stream dies or the token is cancelled.</summary>
    /// <returns>Why it ended.</returns>
    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watching = WatchAsync(stop);
        try
        {
            await foreach (var rpc in _queue.Reader.ReadAllAsync(stop.Token))
            {
                Write(rpc);
                // What has queued up meanwhile goes out in the same flush.
                while (_queue.Reader.TryRead(out var next)) Write(next);
                await _stream.Output.FlushAsync(stop.Token);
            }
            return "it was closed";
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return failure.Message;
        }
        finally
        {
            _queue.Writer.TryComplete();
            await stop.CancelAsync();
            _stream.Reset();
            await watching;
        }
    }

    private void Write(PubsubRpc rpc)
    {
        PubsubRpc? state;
        lock (_lock) state = _state.Take();
        if (state is not null) WriteFrame(state.Encode());
        if (!rpc.IsEmpty) WriteFrame(rpc.Encode());
    }

    private void WriteFrame(byte[] frame) => _stream.Output.WriteFrame(_patcher is null ? frame : _patcher.Pack(frame).Span);

    private async Task WatchAsync(CancellationTokenSource stop)
    {
        try
        {
            var read = await _stream.Input.ReadAsync(stop.Token);
            if (!read.IsCompleted && read.Buffer.Length > 0) throw new IOException("the peer wrote on a stream that is not for that");
            await stop.CancelAsync();
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            await stop.CancelAsync();
        }
    }
}
