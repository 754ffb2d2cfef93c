using System.Buffers;
using System.IO.Pipelines;

namespace Libp2p.Negotiation;

/// <summary>Transport of negotiation messages. A read consumes no byte beyond the message.</summary>
internal abstract class MultistreamChannel
{
    /// <summary>Reads one message.</summary>
    /// <exception cref="NegotiationException">The remote peer closed the stream or sent something else.</exception>
    public abstract ValueTask<string> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Writes messages as one piece.</summary>
    public abstract ValueTask WriteAsync(ReadOnlyMemory<byte> tokens, CancellationToken cancellationToken);

    protected static NegotiationException Closed() => new("The peer closed the connection during protocol negotiation.");
}

/// <summary>Negotiation on a connection, below security or the muxer.</summary>
/// <param name="stream">The connection.</param>
/// <param name="expectHeader">
/// Whether the first byte must be the length of the multistream header. Garbage (another pre-shared key, another protocol) is then
/// detected immediately instead of after a timeout.
/// </param>
internal sealed class StreamMultistreamChannel(Stream stream, bool expectHeader = false) : MultistreamChannel
{
    private readonly byte[] _buffer = new byte[MultistreamMessage.MaxLength];

    /// <summary>Whether a first message was read.</summary>
    public bool HeaderSeen { get; private set; }

    public override async ValueTask<string> ReadAsync(CancellationToken cancellationToken)
    {
        int held = 0, length, consumed;
        do
        {
            // Byte by byte: what follows the message belongs to the next layer.
            if (await stream.ReadAsync(_buffer.AsMemory(held, 1), cancellationToken) == 0) throw Closed();
            held++;
            if (expectHeader && !HeaderSeen && _buffer[0] != ProtocolIds.Multistream.Length + 1)
                throw new NegotiationException("The peer does not begin with a multistream header.");
        }
        while (!MultistreamMessage.TryReadLength(_buffer.AsSpan(0, held), out length, out consumed));
        int n = await stream.ReadAtLeastAsync(_buffer.AsMemory(0, length), length, throwOnEndOfStream: false, cancellationToken);
        if (n < length) throw Closed();
        string text = MultistreamMessage.Body(_buffer.AsSpan(0, length));
        // With a wrong secret even a good length is followed by garbage.
        HeaderSeen |= text == ProtocolIds.Multistream;
        return text;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> tokens, CancellationToken cancellationToken)
    {
        await stream.WriteAsync(tokens, cancellationToken);
        await stream.FlushAsync(cancellationToken);
    }
}

/// <summary>Negotiation on a muxed stream.</summary>
internal sealed class PipeMultistreamChannel(PipeReader input, PipeWriter output) : MultistreamChannel
{
    public override async ValueTask<string> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var result = await input.ReadAsync(cancellationToken);
            var buffer = result.Buffer;
            bool ok;
            string text;
            try
            {
                ok = MultistreamMessage.TryRead(ref buffer, out text);
            }
            catch
            {
                input.AdvanceTo(buffer.Start);
                throw;
            }
            if (ok)
            {
                input.AdvanceTo(buffer.Start);
                return text;
            }
            input.AdvanceTo(buffer.Start, buffer.End);
            if (result.IsCompleted) throw Closed();
            if (result.IsCanceled) throw new OperationCanceledException();
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> tokens, CancellationToken cancellationToken) =>
        await output.WriteAsync(tokens, cancellationToken);
}
