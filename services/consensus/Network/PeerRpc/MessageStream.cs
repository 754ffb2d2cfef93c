using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Reads length-prefixed messages from a stream.</summary>
/// <param name="stream">The stream.</param>
/// <param name="parser">Parser of the messages.</param>
/// <param name="longest">Maximum size of a message in bytes; a longer one ends the stream.</param>
internal sealed class DelimitedMessageReader<T>(PeerStream stream, MessageParser<T> parser, int longest) : IAsyncStreamReader<T>
    where T : class, IMessage<T>
{
    private T? _current;

    /// <inheritdoc/>
    public T Current => _current ?? throw new InvalidOperationException("No message has been read.");

    /// <inheritdoc/>
    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        var bytes = await stream.Input.ReadFrameBytesAsync(longest, cancellationToken);
        _current = bytes is null ? null : parser.ParseFrom(bytes);
        return _current is not null;
    }
}

/// <summary>Writes length-prefixed messages to a stream. The stream is reset if the peer does not read for too long.</summary>
/// <param name="stream">The stream.</param>
/// <param name="stall">Timeout for one message.</param>
/// <param name="clock">Clock for the timeout.</param>
internal sealed class DelimitedMessageWriter<T>(PeerStream stream, TimeSpan stall, TimeProvider clock) : IServerStreamWriter<T>, IClientStreamWriter<T>
    where T : class, IMessage<T>
{
    /// <inheritdoc/>
    public WriteOptions? WriteOptions { get; set; }

    /// <inheritdoc/>
    public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

    /// <inheritdoc/>
    public async Task WriteAsync(T message, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(stall, clock, cancellationToken);
        try
        {
            stream.Output.WriteFrame(message.ToByteArray());
            await stream.Output.FlushAsync(deadline.Token);
        }
        catch (Exception e)
        {
            stream.Reset();
            cancellationToken.ThrowIfCancellationRequested();
            throw e is OperationCanceledException ? new IOException($"{stream.RemotePeer} took nothing for {stall.TotalSeconds:0} s", e) : e;
        }
    }

    /// <inheritdoc/>
    public Task CompleteAsync() => stream.CloseWriteAsync().AsTask();
}
