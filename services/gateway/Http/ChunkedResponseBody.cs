using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Cluster.Contracts;

namespace Cluster.Gateway.Http;

/// <summary>Body of a streamed response with its own chunked encoding. Kestrel does not support trailers over HTTP/1.1, but when the application sets
/// <c>Transfer-Encoding: chunked</c> itself, its output is sent unchanged: so chunks and trailers are written here. An HTTP/1.0 client, which supports neither,
/// gets the plain bytes, and the end of the connection ends the body.</summary>
/// <remarks>Documents are written into <see cref="Buffer"/>; <see cref="FlushAsync"/> sends its content as one chunk. <see cref="ShouldFlush"/> says when it is
/// large enough. Nothing is allocated per document.</remarks>
public sealed class ChunkedResponseBody : IDisposable
{
    /// <summary>Number of buffered bytes from which on a chunk is sent.</summary>
    public const int ChunkSize = 32 * 1024;

    // Space for the size line of a chunk: six hexadecimal digits (leading zeros are allowed) and the line end.
    private const int SizeLine = 8;
    private const int MaxChunkSize = 0xffffff;

    private readonly RequestContext context;
    private readonly PipeWriter output;
    private readonly bool plain;
    private readonly PooledBufferWriter buffer = new(ChunkSize + 4096);

    /// <summary>Creates the body of a request's response.</summary>
    internal ChunkedResponseBody(RequestContext context)
    {
        this.context = context;
        output = context.Output;
        plain = context.Protocol == "HTTP/1.0";
        buffer.Advance(SizeLine);
    }

    /// <summary>Buffer for documents.</summary>
    public PooledBufferWriter Buffer => buffer;

    /// <summary>Bytes of documents sent.</summary>
    public long Sent { get; private set; }

    /// <summary>Whether the buffer has content.</summary>
    public bool HasPending => buffer.Length > SizeLine;

    /// <summary>Whether the buffer is large enough to be sent.</summary>
    public bool ShouldFlush => buffer.Length >= ChunkSize;

    /// <summary>Sends the buffer as one chunk, and waits while the client is too slow.</summary>
    public async ValueTask FlushAsync(CancellationToken cancellation)
    {
        if (!HasPending) return;
        WriteChunk();
        FlushResult result = await output.FlushAsync(cancellation);
        if (result.IsCompleted || result.IsCanceled) throw new OperationCanceledException("the client has gone");
    }

    /// <summary>Sends the remaining content, then the trailers. Line ends in their values are replaced by spaces.</summary>
    public async ValueTask EndAsync(IReadOnlyList<KeyValuePair<string, string>> trailers, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(trailers);
        string error = string.Join("; ", trailers.Where(static t => t is { Key: "X-Stream-Error", Value.Length: > 0 }).Select(static t => t.Value));
        if (error.Length > 0 && Relays.MayMissTrailers(context))
        {
            await Relays.FailAsync(context, this, error);
            return;
        }

        if (error.Length > 0 && context.ReportsCause) trailers = [.. trailers, new(ErrorCauses.Header, context.Cause.ToName())];
        if (HasPending) WriteChunk();
        if (!plain)
        {
            buffer.Truncate();
            buffer.Append("0\r\n"u8);
            foreach ((string name, string value) in trailers)
            {
                buffer.Append(Encoding.ASCII.GetBytes(name));
                buffer.Append(": "u8);
                buffer.Append(Encoding.UTF8.GetBytes(value.ReplaceLineEndings(" ").Replace('\0', ' ').Trim()));
                buffer.Append("\r\n"u8);
            }

            buffer.Append("\r\n"u8);
            output.Write(buffer.Written);
        }

        buffer.Truncate(0);
        buffer.Advance(SizeLine);
        await output.FlushAsync(cancellation);
    }

    /// <inheritdoc/>
    public void Dispose() => buffer.Dispose();

    private void WriteChunk()
    {
        int size = buffer.Length - SizeLine;
        Sent += size;
        if (plain) output.Write(buffer.Written[SizeLine..]);
        else if (size <= MaxChunkSize)
        {
            Span<byte> written = buffer.GetWritten();
            for (int i = 5, rest = size; i >= 0; i--, rest >>= 4) written[i] = "0123456789abcdef"u8[rest & 15];
            written[6] = (byte)'\r';
            written[7] = (byte)'\n';
            buffer.Append("\r\n"u8);
            output.Write(buffer.Written);
        }
        else
        {
            output.Write(Encoding.ASCII.GetBytes($"{size:x}\r\n"));
            output.Write(buffer.Written[SizeLine..]);
            output.Write("\r\n"u8);
        }

        buffer.Truncate(SizeLine);
    }
}
