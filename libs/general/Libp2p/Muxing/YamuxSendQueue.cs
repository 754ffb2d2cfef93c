using System.Buffers;

namespace Libp2p.Muxing;

/// <summary>
/// Queue of outbound frames. Producers append under a lock. A producer that finds no active write writes the first batch itself; frames
/// that arrive meanwhile form the next batch. Streams wait for space. Frames of the session (pings, window updates, resets) never
/// wait; the session ends when too many of them pile up.
/// </summary>
internal sealed class YamuxSendQueue(Stream transport, TimeProvider timeProvider, Action<Exception> failed)
{
    // Two frames of the largest size: one is written while the next is filled.
    private const int DataCapacity = 2 * 64 * 1024;
    private const int ControlSlack = 64 * 1024;
    private const int FirstBuffer = 2048;

    private readonly Lock _gate = new();
    private readonly Queue<AsyncAutoResetEvent> _waiting = new();
    private byte[] _buffer = [];
    private int _length;
    private bool _writing;
    private bool _closed;
    private long _writeStarted;
    private TaskCompletionSource? _drained;

    // A write that was still active when its caller returned; `pump` hands it over.
    private readonly AsyncAutoResetEvent _pump = new();
    private ValueTask _unfinished;

    /// <summary>Duration of the active write; zero if there is none.</summary>
    public TimeSpan Blocked => Volatile.Read(ref _writeStarted) is var since && since == 0 ? TimeSpan.Zero : timeProvider.GetElapsedTime(since);

    /// <summary>Appends a data frame if there is room; otherwise <paramref name="room"/> is set when it is worth another try.</summary>
    /// <param name="header">Header of the frame.</param>
    /// <param name="payload">Payload, copied.</param>
    /// <param name="room">Signal of the waiting stream.</param>
    /// <param name="hold">Whether the frame may wait for the next one, or a <see cref="Flush"/>, to leave together with it.</param>
    public bool TryAppend(YamuxHeader header, ReadOnlySpan<byte> payload, AsyncAutoResetEvent room, bool hold = false)
    {
        bool fits;
        lock (_gate)
        {
            if (_closed) return true;
            int size = YamuxHeader.Size + payload.Length;
            fits = _length == 0 || _length + size <= DataCapacity;
            if (fits)
            {
                var target = Extend(size);
                header.Write(target);
                payload.CopyTo(target[YamuxHeader.Size..]);
            }
            else
            {
                _waiting.Enqueue(room);
            }
        }
        // If the frame does not fit, send the delayed frames to make room.
        if (!hold || !fits) Flush();
        return fits;
    }

    /// <summary>Appends a frame without payload.</summary>
    public void Append(YamuxHeader header, bool hold = false)
    {
        lock (_gate)
        {
            if (_closed) return;
            if (_length + YamuxHeader.Size <= DataCapacity + ControlSlack) header.Write(Extend(YamuxHeader.Size));
            else _closed = true;
        }
        if (_closed) failed(new ConnectionClosedException("The peer does not read; too many control frames are queued."));
        else if (!hold) Flush();
    }

    private Span<byte> Extend(int size)
    {
        if (_buffer.Length < _length + size)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(_length + size, _length == 0 ? FirstBuffer : 2 * _length));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }
        var target = _buffer.AsSpan(_length, size);
        _length += size;
        return target;
    }

    /// <summary>Sends what was held back.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (_writing || _closed || _length == 0) return;
            _writing = true;
        }
        // The first batch is written by the caller's thread, which saves a switch; what does not end there is not its business.
        var batch = WriteBatchAsync();
        if (batch.IsCompletedSuccessfully)
        {
            batch.GetAwaiter().GetResult();
            if (!TryContinueWriting()) return;
            batch = default;
        }
        // The queue counts as busy until the pump has completed this batch, so no other caller can hand one over meanwhile.
        lock (_gate) _unfinished = batch;
        _pump.Set();
    }

    /// <summary>Continues writes that callers started, until <see cref="Close"/>.</summary>
    public async Task RunAsync()
    {
        while (true)
        {
            await _pump.WaitAsync();
            ValueTask batch;
            lock (_gate)
            {
                if (_closed && !_writing) return;
                batch = _unfinished;
                _unfinished = default;
            }
            await batch;
            while (TryContinueWriting()) await WriteBatchAsync();
            if (_closed) return;
        }
    }

    /// <summary>Called after a batch; returns false if there is nothing more to write.</summary>
    private bool TryContinueWriting()
    {
        lock (_gate)
        {
            if (_length > 0 && !_closed) return true;
            _writing = false;
            _drained?.TrySetResult();
            if (_closed) _pump.Set();
            return false;
        }
    }

    /// <summary>Writes what is there. Never throws: a failure ends the session.</summary>
    [System.Runtime.CompilerServices.AsyncMethodBuilder(typeof(System.Runtime.CompilerServices.PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WriteBatchAsync()
    {
        byte[] batch;
        int size;
        lock (_gate)
        {
            (batch, size) = (_buffer, _length);
            (_buffer, _length) = ([], 0);
            while (_waiting.TryDequeue(out var signal)) signal.Set();
        }
        try
        {
            Volatile.Write(ref _writeStarted, Math.Max(1, timeProvider.GetTimestamp()));
            await transport.WriteAsync(batch.AsMemory(0, size));
            await transport.FlushAsync();
        }
        catch (Exception e)
        {
            // The batch is not returned to the pool: the layer beneath may still hold it.
            Close();
            failed(new ConnectionClosedException("The connection broke while writing: " + e.Message, e));
            return;
        }
        Volatile.Write(ref _writeStarted, 0);
        if (batch.Length > 0) ArrayPool<byte>.Shared.Return(batch);
    }

    /// <summary>Completes when everything appended so far is with the layer beneath.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
        {
            if (_closed || !_writing && _length == 0) return Task.CompletedTask;
            _drained ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _drained.Task;
        }
    }

    /// <summary>Drops what is unsent and lets all waiters go.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
            _length = 0;
            _drained?.TrySetResult();
            while (_waiting.TryDequeue(out var signal)) signal.Set();
            // Without an active write nothing else would end the pump.
            if (!_writing) _pump.Set();
        }
    }
}
