using Ipld;

namespace Cluster.RestClient;

/// <summary>Reads a header and the undelivered blocks of some spools as one CAR file. Not thread-safe.</summary>
/// <param name="header">The header of the file.</param>
/// <param name="spools">The spools.</param>
/// <param name="isFull">Gets <see cref="SectionBytes"/> after each block, and ends the file there; null to read all blocks.</param>
internal sealed class SpooledCar(MemoryStream header, Queue<CarSpool> spools, Func<long, bool>? isFull) : Stream
{
    private const int MinStepBytes = 64 << 10;

    /// <summary>The bytes that have been read of the first spool in the queue.</summary>
    private long _read;

    /// <summary>The value of <see cref="_read"/> at which the file can end next.</summary>
    private long _boundary;

    /// <summary>The bytes that have been read after the header.</summary>
    public long SectionBytes { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static async Task<SpooledCar> OpenAsync(
        Cid root, CarSpool[] spools, Func<long, bool>? isFull, CancellationToken cancellationToken)
    {
        var header = new MemoryStream();
        await CarWriter.WriteHeaderAsync(header, [root], cancellationToken);
        header.Position = 0;
        return new SpooledCar(header, new(spools), isFull);
    }

    public override int Read(Span<byte> buffer)
    {
        var count = header.Read(buffer);
        while (count == 0 && !buffer.IsEmpty && spools.TryPeek(out var spool))
        {
            if (_read == _boundary)
                _boundary = FindBoundary(spool);
            count = spool.Read(spool.Delivered + _read, buffer[..(int)Math.Min(buffer.Length, _boundary - _read)]);
            _read += count;
            SectionBytes += count;
            if (count > 0)
                break;
            spools.Dequeue();
            _read = 0;
            _boundary = 0;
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

    private long FindBoundary(CarSpool spool)
    {
        if (isFull is null)
            return spool.Remaining;
        if (SectionBytes > 0 && isFull(SectionBytes))
            return _read;

        // Small blocks go in groups, because each read becomes a write to the connection.
        var end = _read;
        while (end < spool.Remaining && end - _read < MinStepBytes)
            end = spool.FindSectionEnd(spool.Delivered + end) - spool.Delivered;
        return end;
    }
}
