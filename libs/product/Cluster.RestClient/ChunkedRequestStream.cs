using System.Globalization;
using System.Text;

namespace Cluster.RestClient;

/// <summary>A request body of unknown length: collects what is written and sends it in chunks.</summary>
internal sealed class ChunkedRequestStream(Stream connection) : Stream
{
    private const int MaxChunkBytes = 64 * 1024;

    // The data has room for its length before it and for the line end after it, so that a chunk takes one write instead of three.
    private const int DataStart = 8;

    private readonly byte[] _buffer = new byte[DataStart + MaxChunkBytes + 2];
    private int _used;

    /// <summary>Whether the connection took no more: what fails otherwise is the body's own.</summary>
    public bool IsBroken { get; private set; }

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
            var count = Math.Min(buffer.Length, MaxChunkBytes - _used);
            buffer[..count].CopyTo(_buffer.AsMemory(DataStart + _used));
            _used += count;
            buffer = buffer[count..];
            if (_used == MaxChunkBytes)
                await FlushAsync(cancellationToken);
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_used == 0)
            return;
        var head = _used.ToString("x", CultureInfo.InvariantCulture) + "\r\n";
        var chunk = _buffer.AsMemory(DataStart - head.Length, head.Length + _used + 2);
        Encoding.ASCII.GetBytes(head, chunk.Span);
        "\r\n"u8.CopyTo(chunk.Span[^2..]);
        await SendAsync(chunk, cancellationToken);
        _used = 0;
    }

    private async Task SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        try
        {
            await connection.WriteAsync(bytes, cancel);
        }
        catch
        {
            IsBroken = true;
            throw;
        }
    }

    /// <summary>Sends the rest and the chunk that ends the body.</summary>
    public async Task CompleteAsync(CancellationToken cancel)
    {
        await FlushAsync(cancel);
        await SendAsync("0\r\n\r\n"u8.ToArray(), cancel);
        await connection.FlushAsync(cancel);
    }

    public override void Flush() => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
