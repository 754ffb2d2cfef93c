using Ipld;

namespace Cluster.RestClient;

/// <summary>Reads a header and the blocks of some spools as one CAR file. Not thread-safe.</summary>
internal sealed class SpooledCar(MemoryStream header, Queue<CarSpool> spools) : Stream
{
    private long _offset;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static async Task<Stream> OpenAsync(Cid root, CarSpool[] spools, CancellationToken cancellationToken)
    {
        var header = new MemoryStream();
        await CarWriter.WriteHeaderAsync(header, [root], cancellationToken);
        header.Position = 0;
        return new SpooledCar(header, new(spools));
    }

    public override int Read(Span<byte> buffer)
    {
        var count = header.Read(buffer);
        while (count == 0 && !buffer.IsEmpty && spools.TryPeek(out var spool))
        {
            count = spool.Read(_offset, buffer);
            _offset = count > 0 ? _offset + count : 0;
            if (count == 0)
                spools.Dequeue();
        }

        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    // The file was written a moment ago, so it is in the system's cache.
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));

    public override void Flush() => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
