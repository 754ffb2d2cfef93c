using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Libp2p.Muxing;

/// <summary>Writes a stream: collects until a flush, then sends as the window allows.</summary>
internal sealed class YamuxPipeWriter(YamuxStream stream) : PipeWriter
{
    private const int FirstBuffer = 1024;

    // Up to this size a write joins what is already collected, so that both leave in one frame.
    private const int MaxCoalescedBytes = 64 * 1024;

    private byte[] _buffer = [];
    private int _length;

    // Bytes of `buffer` that a flush has already sent, in case it is cancelled half-way.
    private int _sent;
    private bool _completed;

    // A write larger than the buffer was cancelled half-way: later data must not be taken for its continuation.
    private bool _torn;
    private volatile bool _canceled;

    // True while a flush or a write is running. No other call may then use the buffer or queue data for this stream.
    private bool _sending;

    public bool IsFlushCanceled => _canceled;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _length - _sent;

    public void OnSent(int count) => _sent += count;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_completed) throw new InvalidOperationException("The stream was closed for writing.");
        int need = _length + Math.Max(sizeHint, 1);
        if (_buffer.Length < need)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(need, _length == 0 ? FirstBuffer : 2 * _length));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }
        return _buffer.AsMemory(_length);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)bytes, (uint)(_buffer.Length - _length));
        _length += bytes;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_length > 0)
        {
            BeginSending();
            try
            {
                await stream.SendAsync(_buffer.AsMemory(_sent, _length - _sent), cancellationToken);
                if (TakeCancel()) return new FlushResult(isCanceled: true, isCompleted: false);
                Release();
            }
            finally
            {
                Volatile.Write(ref _sending, false);
            }
        }
        return default;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        if (_completed) throw new InvalidOperationException("The stream was closed for writing.");
        if (_length > 0 && _length + source.Length <= MaxCoalescedBytes)
        {
            source.CopyTo(GetMemory(source.Length));
            Advance(source.Length);
            return await FlushAsync(cancellationToken);
        }
        var first = await FlushAsync(cancellationToken);
        if (first.IsCanceled) return first;
        BeginSending();
        try
        {
            await stream.SendAsync(source, cancellationToken);
        }
        finally
        {
            _torn |= _sent > 0 && _sent < source.Length;
            _sent = 0;
            Volatile.Write(ref _sending, false);
        }
        return new FlushResult(TakeCancel(), isCompleted: false);
    }

    private void BeginSending()
    {
        if (Interlocked.Exchange(ref _sending, true))
            throw new InvalidOperationException("Two calls write at the same time; a stream has one writer.");
    }

    private void Release()
    {
        byte[] done = _buffer;
        _buffer = [];
        _length = _sent = 0;
        if (done.Length > 0) ArrayPool<byte>.Shared.Return(done);
    }

    private bool TakeCancel()
    {
        if (!_canceled) return false;
        _canceled = false;
        return true;
    }

    public override void CancelPendingFlush()
    {
        _canceled = true;
        stream.WakeWriter();
    }

    public override void Complete(Exception? exception = null)
    {
        if (_completed) return;
        _completed = true;
        bool sending = Volatile.Read(ref _sending);
        if (exception is not null || sending || _torn)
        {
            // A FIN would pass what was sent for the whole.
            stream.Reset(StreamErrorCode.None);
            if (!sending) Release();
            return;
        }
        if (_length == 0) stream.CloseWrite();
        else _ = FinishAsync();
    }

    public override async ValueTask CompleteAsync(Exception? exception = null)
    {
        if (_completed) return;
        if (exception is not null || Volatile.Read(ref _sending) || _torn || _length == 0)
        {
            Complete(exception);
            return;
        }
        _completed = true;
        await FinishAsync();
    }

    // The stream's failure is seen by the next reader; a caller that closes does not care.
    private async Task FinishAsync()
    {
        try
        {
            if (await TrySendRestAsync())
            {
                stream.CloseWrite();
                return;
            }
            // A FIN would pass what was sent for the whole.
            stream.Reset(StreamErrorCode.None);
            Release();
        }
        catch (IOException)
        {
        }
    }

    /// <summary>Sends the remaining data without a caller's token; returns false if the remote peer does not accept it.</summary>
    private async Task<bool> TrySendRestAsync()
    {
        long began = stream.Time.GetTimestamp();
        while (stream.Time.GetElapsedTime(began) < stream.Options.CloseTimeout)
        {
            long before = stream.Progress;
            using var limit = new CancellationTokenSource(stream.Options.ResponseTimeout, stream.Time);
            try
            {
                var flush = await FlushAsync(limit.Token);
                if (!flush.IsCanceled) return true;
            }
            catch (OperationCanceledException)
            {
                if (stream.Progress == before) return false;
            }
        }
        return false;
    }
}
