namespace Cluster.Service.State;

/// <summary>A stream that reports the number of read bytes, and the end of its input.</summary>
internal sealed class CountingStream(Stream input, Action<long> read, Action ended) : Stream
{
    private long _count;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => _count;
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => AddCount(input.Read(buffer, offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        AddCount(await input.ReadAsync(buffer, cancellationToken));

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private int AddCount(int bytes)
    {
        _count += bytes;
        if (bytes > 0)
            read(_count);
        else
            ended();
        return bytes;
    }
}
