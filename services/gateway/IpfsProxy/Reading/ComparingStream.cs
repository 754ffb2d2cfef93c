namespace Cluster.Gateway.IpfsProxy.Reading;

/// <summary>Takes the bytes that a source should deliver, and passes the source's bytes on while they are the same.</summary>
/// <remarks>A write fails with an <see cref="EndOfStreamException"/> if the source ends early.</remarks>
internal sealed class ComparingStream(Stream source, Stream destination, Func<Exception> createMismatch) : Stream
{
    private readonly byte[] _part = new byte[32 << 10];

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var part = _part.AsMemory(0, Math.Min(buffer.Length, _part.Length));
            await source.ReadExactlyAsync(part, cancellationToken);
            if (!buffer.Span.StartsWith(part.Span))
                throw createMismatch();
            await destination.WriteAsync(part, cancellationToken);
            buffer = buffer[part.Length..];
        }
    }

    public override void Flush()
    {
    }

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
