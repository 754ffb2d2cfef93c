using System.Buffers;
using System.IO.Pipelines;
using GoRpc.Msgpack;

namespace GoRpc;

/// <summary>Reads a value from complete data.</summary>
public delegate T Decode<out T>(ref MsgpackReader reader);

/// <summary>Msgpack values back to back on a stream, in both directions.</summary>
internal sealed class MsgpackStream(IDuplexPipe stream)
{
    /// <summary>
    /// Maximum size of a value in bytes. The largest valid ones are blocks, which bitswap limits to 4 MiB, and lists of removed keys.
    /// </summary>
    public const int MaxValue = 16 << 20;

    /// <summary>Maximum size of a request in bytes, which is read from untrusted callers. A pin with all its options is smaller.</summary>
    public const int MaxRequest = 2 << 20;

    /// <summary>Replies are buffered up to this size as long as they are available without waiting.</summary>
    private const int FlushBytes = 32 << 10;

    private readonly ArrayBufferWriter<byte> pending = new(512);
    private long sent;

    /// <summary>Received data that is not read yet.</summary>
    public ReceiveBuffer ReceiveBuffer { get; } = new(stream.Input);

    /// <summary>Collects values; <see cref="FlushAsync"/> sends them in one piece.</summary>
    public MsgpackWriter Writer => new(pending);

    /// <summary>Bytes of the values that were read.</summary>
    public long Received { get; private set; }

    /// <summary>Bytes of the values that were written, including collected ones.</summary>
    public long Sent => sent + pending.WrittenCount;

    /// <summary>Whether anything is collected.</summary>
    public bool HasPending => pending.WrittenCount > 0;

    /// <summary>Whether enough is collected to be sent.</summary>
    public bool IsFull => pending.WrittenCount >= FlushBytes;

    public ValueTask FlushAsync(CancellationToken cancellation) =>
        pending.WrittenCount == 0 ? ValueTask.CompletedTask : SendAsync(cancellation);

    /// <summary>Reads one value.</summary>
    /// <returns>False if the stream ended before the value.</returns>
    /// <exception cref="MsgpackException">The value is invalid, too long, or truncated.</exception>
    public async ValueTask<(bool Has, T Value)> TryReadAsync<T>(Decode<T> decode, CancellationToken cancellation, int max = MaxValue)
    {
        while (true)
        {
            if (ReceiveBuffer.TryMeasure(out var length))
            {
                if (length > max) throw TooLong(max);
                Received += length;
                try
                {
                    return (true, ReceiveBuffer.Decode(0, length, decode));
                }
                finally
                {
                    ReceiveBuffer.Consume(length);
                }
            }
            if (ReceiveBuffer.Unread.Length > max) throw TooLong(max);
            if (await ReceiveBuffer.ReadMoreAsync(cancellation).ConfigureAwait(false)) continue;
            return ReceiveBuffer.Unread.IsEmpty ? (false, default!) : throw new MsgpackException("EOF");
        }
    }

    /// <summary>Waits for the end of the received data while a method runs. Further data is dropped.</summary>
    /// <param name="ended">Receives whether the end was a reset (or a lost connection) and not a FIN.</param>
    public async Task WatchAsync(Action<bool> ended)
    {
        try
        {
            while (true)
            {
                var read = await stream.Input.ReadAsync(CancellationToken.None).ConfigureAwait(false);
                stream.Input.AdvanceTo(read.Buffer.End);
                if (read.IsCanceled) return;
                if (!read.IsCompleted) continue;
                ended(false);
                return;
            }
        }
        catch (IOException)
        {
            ended(true);
        }
    }

    /// <summary>Ends <see cref="WatchAsync"/>.</summary>
    public void EndWatch() => stream.Input.CancelPendingRead();

    internal static MsgpackException TooLong(int max) => new($"a value is longer than {max} bytes");

    private async ValueTask SendAsync(CancellationToken cancellation)
    {
        var flushed = await stream.Output.WriteAsync(pending.WrittenMemory, cancellation).ConfigureAwait(false);
        sent += pending.WrittenCount;
        pending.ResetWrittenCount();
        if (flushed.IsCompleted) throw new EndOfStreamException("the other side does not read any more");
    }
}
