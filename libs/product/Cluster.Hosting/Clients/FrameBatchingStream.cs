using System.Buffers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Cluster.Hosting.Clients;

/// <summary>An HTTP/2 connection that sends the frames of a large message in batches. One writer at a time.</summary>
/// <remarks>
/// <see cref="SocketsHttpHandler"/> cuts a message into frames of 16 KiB, whatever the server allows, and writes each one alone. That costs
/// a system call and wakes the other process. A full frame is nearly always followed by more of its message, so it is held back here.
/// Any other write leaves at once and takes the held frames along, which means that short calls never wait.
/// </remarks>
internal sealed class FrameBatchingStream : NetworkStream
{
    /// <summary>The size of a full frame with its header.</summary>
    internal const int FrameBytes = 9 + (16 * 1024);

    /// <summary>A batch fits into the default send buffer of a Unix socket.</summary>
    internal const int MaxBatchBytes = 128 * 1024;

    /// <summary>The longest wait of a full frame that nothing follows, because its message or the window has ended with it.</summary>
    internal static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly TimeProvider _timeProvider;
    private byte[]? _batch;
    private int _length;
    private bool _isTimerRunning;

    public FrameBatchingStream(Socket socket, TimeProvider timeProvider)
        : base(socket, ownsSocket: true) => _timeProvider = timeProvider;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var isFullFrames = buffer.Length % FrameBytes == 0;
            if (_length + buffer.Length > MaxBatchBytes || (_batch is null && !isFullFrames))
            {
                await SendBatchAsync(cancellationToken);
                await base.WriteAsync(buffer, cancellationToken);
                return;
            }

            _batch ??= ArrayPool<byte>.Shared.Rent(MaxBatchBytes);
            buffer.CopyTo(_batch.AsMemory(_length));
            _length += buffer.Length;
            if (!isFullFrames || _length + FrameBytes > MaxBatchBytes)
                await SendBatchAsync(cancellationToken);
            else if (!_isTimerRunning)
                _ = SendLaterAsync();
        }
        finally
        {
            _turn.Release();
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>A synchronous write would overtake the held frames, and the HTTP/2 client makes none.</summary>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async Task SendLaterAsync()
    {
        _isTimerRunning = true;
        await Task.Delay(MaxDelay, _timeProvider);
        await _turn.WaitAsync();
        try
        {
            _isTimerRunning = false;
            await SendBatchAsync(CancellationToken.None);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The writer has been told that these frames were sent. Closing the connection fails its calls.
            Socket.Dispose();
        }
        finally
        {
            _turn.Release();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendBatchAsync(CancellationToken cancellationToken)
    {
        if (_batch is not { } batch)
            return;
        var frames = batch.AsMemory(0, _length);
        (_batch, _length) = (null, 0);
        await base.WriteAsync(frames, cancellationToken);
        ArrayPool<byte>.Shared.Return(batch);
    }
}
