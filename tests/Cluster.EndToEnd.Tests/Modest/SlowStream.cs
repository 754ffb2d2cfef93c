using System.Net.Sockets;
using System.Threading.Channels;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>Receives the bytes of a socket as late as they would arrive over slow links. Not thread-safe.</summary>
internal sealed class SlowStream : IAsyncDisposable
{
    private const int MaxTurnsInFlight = 128;

    // Timers are late on a busy machine, and the link must not stand idle meanwhile.
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(30);

    private readonly Channel<(byte[] Bytes, TimeSpan Arrival)> _inFlight = Channel.CreateBounded<(byte[], TimeSpan)>(MaxTurnsInFlight);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _sending;

    /// <param name="socket">The sender's connection.</param>
    /// <param name="path">The uplink of the sender, the downlink of the receiver, or both.</param>
    public SlowStream(Socket socket, SlowLink.Direction[] path) => _sending = SendAsync(socket, path, _stopping.Token);

    /// <summary>Works like the socket's method. The buffer must hold <see cref="SlowLink.TurnBytes"/>.</summary>
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (!await _inFlight.Reader.WaitToReadAsync(cancellationToken))
            return 0;
        var (bytes, arrival) = await _inFlight.Reader.ReadAsync(cancellationToken);
        await WaitUntilAsync(arrival, cancellationToken);
        bytes.CopyTo(buffer);
        return bytes.Length;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _sending;
        _stopping.Dispose();
    }

    private static Task WaitUntilAsync(TimeSpan time, CancellationToken cancellationToken) =>
        Task.Delay((int)Math.Max(0, Math.Ceiling((time - SlowLink.Direction.Now).TotalMilliseconds)), cancellationToken);

    private async Task SendAsync(Socket socket, SlowLink.Direction[] path, CancellationToken cancellationToken)
    {
        var buffer = new byte[SlowLink.TurnBytes];
        var delay = TimeSpan.FromTicks(path.Sum(static direction => direction.Delay.Ticks));
        try
        {
            while (await socket.ReceiveAsync(buffer, cancellationToken) is > 0 and var length)
            {
                var sent = path.Max(direction => direction.Send(length));
                await _inFlight.Writer.WriteAsync((buffer[..length], sent + delay), cancellationToken);
                await WaitUntilAsync(sent - Lead, cancellationToken);
            }

            _inFlight.Writer.Complete();
        }
        catch (Exception error)
        {
            // The receiver gets the error after the bytes that are on their way.
            _inFlight.Writer.Complete(error);
        }
    }
}
