using System.Net.Http.Headers;
using Cluster.Gateway.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>The body of a forwarded response on its way to the client. A body without a length is sent in chunks with trailers, which
/// Kestrel does not offer over HTTP/1.1. Not thread-safe.</summary>
internal sealed class ForwardedBody(RequestContext exchange, IHttpResponseBodyFeature original) : Stream
{
    private readonly Stream plain = original.Stream;
    private ChunkedResponseBody? chunks;

    /// <summary>Bytes of the body sent.</summary>
    public long Written { get; private set; }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Sends the head of a response whose length is unknown. Clients of streams wait for it, also while there is no data.</summary>
    public async ValueTask StartChunksAsync()
    {
        chunks = exchange.PrepareStream();
        exchange.FrameStream();
        await original.StartAsync(exchange.Aborted);
        await plain.FlushAsync(exchange.Aborted);
    }

    /// <summary>Ends the body with the trailers of the daemon's response.</summary>
    public ValueTask EndAsync(HttpResponseHeaders trailers, CancellationToken cancellationToken)
    {
        if (chunks is null) return ValueTask.CompletedTask;
        var copied = new List<KeyValuePair<string, string>>();
        foreach ((string name, HeaderStringValues values) in trailers.NonValidated)
            foreach (string value in values) copied.Add(new(name, value));
        return chunks.EndAsync(copied, cancellationToken);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (chunks is null) await plain.WriteAsync(buffer, cancellationToken);
        else
        {
            chunks.Buffer.Append(buffer.Span);
            await chunks.FlushAsync(cancellationToken);
        }

        Written += buffer.Length;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => chunks is null ? plain.FlushAsync(cancellationToken) : Task.CompletedTask;

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException("only asynchronous writes");

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) chunks?.Dispose();
        base.Dispose(disposing);
    }
}
