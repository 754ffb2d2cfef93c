using System.Buffers;
using Libp2p.Transfers;

namespace Libp2p.Muxing;

/// <summary>
/// Queue of outbound frames. Producers append under a lock. A producer that finds no active write writes the first batch itself; frames
/// that arrive meanwhile form the next batch. When that is full, streams wait in a <see cref="FairQueue"/>, from which the writer fills
/// the following batches. Frames of the session (pings, window updates, resets) never wait; the session ends when too many of them pile up.
/// </summary>
internal sealed class YamuxSendQueue(Stream transport, TimeProvider timeProvider, Action<Exception> failed, int firstBatch = BatchSize.MaxBytes)
{
    // Beyond a full batch, there is this much room for urgent data, and as much again for the frames of the session.
    private const int ControlSlack = 64 * 1024;
    private const int FirstBuffer = 2048;

    private readonly Lock _gate = new();
    private readonly FairQueue _waiting = new();
    private readonly BatchSize _batch = new(firstBatch, timeProvider);
    private byte[] _buffer = [];
    private int _length;
    private bool _writing;
    private bool _closed;
    private long _writeStarted;
    private long _written;
    private TaskCompletionSource? _drained;

    // A write that was still active when its caller returned; `pump` hands it over.
    private readonly AsyncAutoResetEvent _pump = new();
    private ValueTask _unfinished;

    /// <summary>Timestamp at which the active write began; zero if there is none.</summary>
    public long WriteStarted => Volatile.Read(ref _writeStarted);

    /// <summary>Bytes that the transport has taken.</summary>
    public long Written => Volatile.Read(ref _written);

    /// <summary>Largest payload of a frame.</summary>
    public int MaxPayload { get; init; } = (64 * 1024) - YamuxHeader.Size;

    /// <inheritdoc cref="RawConnection.OnSpeedChanged"/>
    public Action<bool>? OnSpeedChanged { get; set; }

    private bool IsEmpty => _length == 0 && _waiting.Count == 0;

    /// <summary>Appends the start of a stream's data as one frame, if that is fair to the other streams.</summary>
    /// <param name="streamId">The stream.</param>
    /// <param name="data">Data, of which the appended part is copied.</param>
    /// <param name="urgent">Number of its first bytes that may overtake the waiting streams.</param>
    /// <param name="hold">Whether the frame may wait for the next one, or a <see cref="Flush"/>, to leave together with it.</param>
    /// <returns>The number of bytes appended. With zero the stream has to <see cref="Enqueue"/> them.</returns>
    public int TryAppend(uint streamId, ReadOnlySpan<byte> data, int urgent = 0, bool hold = false)
    {
        while (true)
        {
            int n;
            lock (_gate)
            {
                if (_closed) return data.Length;
                n = Math.Min(data.Length, Math.Min(MaxPayload, _batch.Bytes - YamuxHeader.Size));
                if (_waiting.Count > 0 || _length + YamuxHeader.Size + n > _batch.Bytes)
                    n = _writing && _length + YamuxHeader.Size + urgent <= BatchSize.MaxBytes + ControlSlack ? Math.Min(n, urgent) : 0;
                if (n > 0) WriteFrame(streamId, data[..n]);
                else if (_writing) return 0;
            }
            // A frame that more of the same write follows waits for that, so that both take one system call.
            // If the frame does not fit, send the delayed frames to make room.
            if (n == 0 || (!hold && n == data.Length)) Flush();
            if (n > 0) return n;
        }
    }

    /// <summary>Lets a stream wait for its turns. The ticket is done when all its data is taken, or the queue is closed.</summary>
    public void Enqueue(SendTicket ticket, ReadOnlyMemory<byte> data, TrafficClass trafficClass)
    {
        lock (_gate)
        {
            (ticket.Rest, ticket.Class) = (data, trafficClass);
            if (_closed) Discard(ticket);
            else _waiting.Add(ticket);
        }
        Flush();
    }

    public bool IsWaiting(SendTicket ticket)
    {
        lock (_gate) return ticket.IsQueued;
    }

    /// <summary>Ends the wait of a ticket, and returns the number of its bytes that were not taken.</summary>
    public int Withdraw(SendTicket ticket)
    {
        lock (_gate)
        {
            _waiting.Remove(ticket);
            int rest = ticket.Rest.Length;
            ticket.Rest = default;
            return rest;
        }
    }

    private static void Discard(SendTicket ticket)
    {
        ticket.Rest = default;
        ticket.Done.Set();
    }

    private void WriteFrame(uint streamId, ReadOnlySpan<byte> payload)
    {
        var target = Extend(YamuxHeader.Size + payload.Length);
        new YamuxHeader(YamuxType.Data, YamuxFlags.None, streamId, (uint)payload.Length).Write(target);
        payload.CopyTo(target[YamuxHeader.Size..]);
    }

    /// <summary>Fills the batch from the waiting streams. One turn is always taken, so that urgent frames cannot starve them.</summary>
    private void TakeTurns()
    {
        int turn = Math.Min(MaxPayload, Math.Max(BatchSize.MinBytes, _batch.Bytes / 2) - YamuxHeader.Size);
        while (_waiting.Take() is { } ticket)
        {
            int n = Math.Min(ticket.Rest.Length, turn);
            WriteFrame(ticket.StreamId, ticket.Rest.Span[..n]);
            ticket.Rest = ticket.Rest[n..];
            if (ticket.Rest.IsEmpty) ticket.Done.Set();
            else _waiting.Add(ticket);
            if (_length + (turn / 2) >= _batch.Bytes) return;
        }
    }

    /// <summary>Appends a frame without payload.</summary>
    public void Append(YamuxHeader header, bool hold = false)
    {
        lock (_gate)
        {
            if (_closed) return;
            if (_length + YamuxHeader.Size <= BatchSize.MaxBytes + (2 * ControlSlack)) header.Write(Extend(YamuxHeader.Size));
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
            if (_writing || _closed || IsEmpty) return;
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
            if (!IsEmpty && !_closed) return true;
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
            TakeTurns();
            (batch, size) = (_buffer, _length);
            (_buffer, _length) = ([], 0);
            // On a fast link the streams get their turns a batch ahead, so that they produce more while this one is written.
            if (_batch.IsFast) TakeTurns();
        }
        long started = timeProvider.GetTimestamp();
        bool wasBlocked;
        try
        {
            Volatile.Write(ref _writeStarted, Math.Max(1, started));
            var writing = transport.WriteAsync(batch.AsMemory(0, size));
            wasBlocked = !writing.IsCompleted;
            await writing;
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
        Volatile.Write(ref _written, _written + size);
        bool wasFast = _batch.IsFast;
        _batch.Record(size, started, wasBlocked);
        if (_batch.IsFast != wasFast) OnSpeedChanged?.Invoke(_batch.IsFast);
        if (batch.Length > 0) ArrayPool<byte>.Shared.Return(batch);
    }

    /// <summary>Completes when everything appended so far is with the layer beneath.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
        {
            if (_closed || !_writing && IsEmpty) return Task.CompletedTask;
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
            while (_waiting.Take() is { } ticket) Discard(ticket);
            // Without an active write nothing else would end the pump.
            if (!_writing) _pump.Set();
        }
    }
}
