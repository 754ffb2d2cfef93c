using System.Buffers;

namespace Cluster.Connector.Reading;

/// <summary>
/// Cuts what is written into the parts of a download. Each part wakes every process on the way to the client, so small writes are gathered
/// for as long as they follow quickly. The last ones leave with <see cref="FlushAsync(CancellationToken)"/>. Not thread-safe.
/// </summary>
/// <param name="sendAsync">Sends a part, which is valid only until its task has completed.</param>
/// <param name="timeProvider">Tells when the writes are slow.</param>
internal sealed class PartStream(Func<ReadOnlyMemory<byte>, Task> sendAsync, TimeProvider timeProvider) : Stream
{
    // A larger part would be a large object in each process that it passes.
    private const int PartBytes = 64 << 10;

    private static readonly TimeSpan MaxGatheringTime = TimeSpan.FromMilliseconds(50);

    private readonly ArrayBufferWriter<byte> _gathered = new();
    private long _sentAt = timeProvider.GetTimestamp();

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
        while (_gathered.WrittenCount + buffer.Length >= PartBytes)
        {
            var count = Math.Max(0, PartBytes - _gathered.WrittenCount);
            if (count == PartBytes)
            {
                await SendAsync(buffer[..count]);
            }
            else
            {
                _gathered.Write(buffer.Span[..count]);
                await FlushAsync(cancellationToken);
            }

            buffer = buffer[count..];
        }

        _gathered.Write(buffer.Span);
        if (timeProvider.GetElapsedTime(_sentAt) >= MaxGatheringTime)
            await FlushAsync(cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) => _gathered.Write(buffer.AsSpan(offset, count));

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_gathered.WrittenCount == 0)
            return;
        await SendAsync(_gathered.WrittenMemory);
        _gathered.ResetWrittenCount();
    }

    public override void Flush()
    {
        // Sending cannot be done without waiting.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private async Task SendAsync(ReadOnlyMemory<byte> part)
    {
        await sendAsync(part);
        _sentAt = timeProvider.GetTimestamp();
    }
}
