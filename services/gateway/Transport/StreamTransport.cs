using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Gateway.Transport;

/// <summary>A Kestrel transport for connections that another component accepts.</summary>
internal sealed class StreamTransport : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    private const int MaxPendingConnections = 64;

    private readonly Channel<StreamConnection> _pending = Channel.CreateBounded<StreamConnection>(MaxPendingConnections);

    /// <summary>The endpoint that selects this transport.</summary>
    public EndPoint EndPoint { get; } = new StreamEndPoint();

    /// <summary>Passes a connection to the server and copies its data until it ends.</summary>
    /// <inheritdoc cref="StreamConnection.RunAsync"/>
    /// <param name="remotePeer">The client's peer ID.</param>
    public async Task ServeAsync(
        string remotePeer, StreamCopier<System.IO.Pipelines.PipeWriter> receiveAsync, StreamCopier<System.IO.Pipelines.PipeReader> sendAsync, CancellationToken cancellationToken)
    {
        var connection = new StreamConnection(remotePeer);
        try
        {
            await _pending.Writer.WriteAsync(connection, cancellationToken);
        }
        catch (ChannelClosedException error)
        {
            throw new OperationCanceledException("the HTTP server takes no more connections", error);
        }

        await connection.RunAsync(receiveAsync, sendAsync, cancellationToken);
    }

    bool IConnectionListenerFactorySelector.CanBind(EndPoint endpoint) => endpoint == EndPoint;

    ValueTask<IConnectionListener> IConnectionListenerFactory.BindAsync(EndPoint endpoint, CancellationToken cancellationToken) => new(this);

    async ValueTask<ConnectionContext?> IConnectionListener.AcceptAsync(CancellationToken cancellationToken)
    {
        while (await _pending.Reader.WaitToReadAsync(cancellationToken))
            if (_pending.Reader.TryRead(out StreamConnection? connection)) return connection;
        return null;
    }

    ValueTask IConnectionListener.UnbindAsync(CancellationToken cancellationToken)
    {
        _pending.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    ValueTask IAsyncDisposable.DisposeAsync()
    {
        _pending.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    private sealed class StreamEndPoint : EndPoint
    {
        public override string ToString() => "libp2p";
    }
}
