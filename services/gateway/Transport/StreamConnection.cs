using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Cluster.Gateway.Transport;

/// <summary>Copies bytes from one end of a stream to the other, until there are no more.</summary>
/// <typeparam name="TPipe">Type of the HTTP server's end.</typeparam>
internal delegate Task StreamCopier<in TPipe>(TPipe pipe, CancellationToken cancellationToken);

/// <summary>An HTTP connection over a stream instead of a socket.</summary>
[SuppressMessage("Design", "CA1001", Justification = "the server may look at the token after the connection's end, and there is no timer behind it")]
internal sealed class StreamConnection : DefaultConnectionContext
{
    // Flow control in both directions: the sender waits while the receiver is this many bytes behind.
    private static readonly PipeOptions BufferOptions = new(pauseWriterThreshold: 64 * 1024, resumeWriterThreshold: 32 * 1024, useSynchronizationContext: false);

    private readonly Pipe _toServer = new(BufferOptions);
    private readonly Pipe _toClient = new(BufferOptions);
    private readonly CancellationTokenSource _closed = new();
    private readonly CancellationTokenSource _aborted = new();
    private volatile bool _isAborted;

    /// <param name="remotePeer">The client's peer ID, for the access log.</param>
    public StreamConnection(string remotePeer)
        : base(Guid.NewGuid().ToString("N"))
    {
        Transport = new DuplexPipe(_toServer.Reader, _toClient.Writer);
        ConnectionClosed = _closed.Token;
        Features.Set(new RemotePeerFeature(remotePeer));
        Features.Set<IMemoryPoolFeature>(BlockMemoryPool.Instance);
    }

    /// <summary>Copies bytes in both directions until the server or the client closes the connection.</summary>
    /// <param name="receiveAsync">Copies the client's data to the server.</param>
    /// <param name="sendAsync">Copies the server's data to the client.</param>
    /// <param name="cancellationToken">Aborts the connection.</param>
    /// <exception cref="OperationCanceledException">The connection was aborted, so the response is incomplete.</exception>
    public async Task RunAsync(StreamCopier<PipeWriter> receiveAsync, StreamCopier<PipeReader> sendAsync, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _aborted.Token);
        Task receiving = ReceiveAsync(receiveAsync, ended.Token);
        Exception? failure = null;
        try
        {
            await sendAsync(_toClient.Reader, ended.Token);
        }
        catch (Exception error)
        {
            failure = error;
            throw;
        }
        finally
        {
            await _toClient.Reader.CompleteAsync(failure);
            await ended.CancelAsync();
            await receiving;
        }

        if (_isAborted) throw new OperationCanceledException("the HTTP server has cut the connection");
    }

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        _isAborted = true;
        Cancel(_aborted);
    }

    /// <summary>Closes both directions. The server calls this at the end of the connection.</summary>
    public override async ValueTask DisposeAsync()
    {
        await _toServer.Reader.CompleteAsync();
        await _toClient.Writer.CompleteAsync();
        await base.DisposeAsync();
    }

    private async Task ReceiveAsync(StreamCopier<PipeWriter> receiveAsync, CancellationToken cancellationToken)
    {
        Exception? failure = null;
        try
        {
            await receiveAsync(_toServer.Writer, cancellationToken);
        }
        catch (Exception error)
        {
            // The server gets the exception when it reads the request.
            failure = error;
        }

        await _toServer.Writer.CompleteAsync(failure);
        // As with TCP, a client that has closed its sending side counts as disconnected.
        Cancel(_closed);
    }

    /// <summary>Cancels on another thread, because the caller may hold a lock that the callbacks need.</summary>
    private static void Cancel(CancellationTokenSource source) =>
        ThreadPool.UnsafeQueueUserWorkItem(static source => source.Cancel(), source, preferLocal: false);
}

/// <summary>Rents blocks of at least 4 KiB, like the pools of Kestrel's own transports. The server requests 0 bytes and relies on getting such a block.</summary>
internal sealed class BlockMemoryPool : MemoryPool<byte>, IMemoryPoolFeature
{
    private const int MinBlockSize = 4096;

    public static BlockMemoryPool Instance { get; } = new();

    public override int MaxBufferSize => Shared.MaxBufferSize;

    MemoryPool<byte> IMemoryPoolFeature.MemoryPool => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, MinBlockSize));

    protected override void Dispose(bool disposing)
    {
    }
}

/// <summary>The peer at the other end of a connection over libp2p.</summary>
internal sealed record RemotePeerFeature(string PeerId);
