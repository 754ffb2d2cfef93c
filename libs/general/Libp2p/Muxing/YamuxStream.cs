using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Libp2p.Transfers;

namespace Libp2p.Muxing;

/// <summary>One stream of a session: a duplex pipe with a window in each direction.</summary>
internal sealed class YamuxStream : IDuplexPipe
{
    // These bytes overtake all waiting streams: the start of every stream, and each small write of a control stream.
    private const int FirstUrgentBytes = 1024;
    private const int MaxUrgentBytes = 4096;

    // A sender without window sees no other progress than its renewal, so a slow reader renews at least this often.
    private static readonly TimeSpan MaxRenewalDelay = TimeSpan.FromSeconds(2);

    private static readonly PipeOptions InboundOptions = new(
        readerScheduler: PipeScheduler.ThreadPool,
        writerScheduler: PipeScheduler.Inline,
        // The window bounds what is buffered, so the pipe itself never pauses the session.
        pauseWriterThreshold: 0,
        resumeWriterThreshold: 0,
        pool: ReceiveBufferPool.Shared,
        minimumSegmentSize: ReceiveBufferPool.BlockSize,
        useSynchronizationContext: false);

    private readonly YamuxSession _session;
    private readonly Lock _gate = new();
    private readonly Pipe _inbound = new(InboundOptions);
    private readonly AsyncAutoResetEvent _window = new();
    private readonly YamuxPipeWriter _writer;

    private uint _sendWindow = YamuxOptions.InitialWindow;

    // As in go-yamux: recvWindow is the target size, credit what the remote peer may still send, unread what the application has not read.
    private uint _receiveWindow = YamuxOptions.InitialWindow;
    private uint _credit = YamuxOptions.InitialWindow;
    private uint _unread;
    private long _windowEpoch;
    private long _progress;
    private long _sent;
    private volatile SendTicket? _ticket;

    private bool _writeClosed;
    private bool _readClosed;
    private bool _remoteClosed;
    private bool _finished;
    private Exception? _error;
    private CancellationTokenSource? _aborted;

    public YamuxStream(YamuxSession session, uint id, bool inboundStream, uint extraWindow)
    {
        _session = session;
        Id = id;
        IsInbound = inboundStream;
        _sendWindow += extraWindow;
        _windowEpoch = session.Time.GetTimestamp();
        Input = new YamuxPipeReader(this, _inbound.Reader);
        Output = _writer = new YamuxPipeWriter(this);
    }

    public uint Id { get; }

    public TimeProvider Time => _session.Time;

    public YamuxOptions Options => _session.Options;

    public bool IsInbound { get; }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    /// <summary>Whether the stream was neither reset nor lost with its connection.</summary>
    public bool IsAlive
    {
        get
        {
            lock (_gate) return _error is null;
        }
    }

    /// <summary>Cancelled when the stream is reset or lost with its connection, on a thread of its own.</summary>
    public CancellationToken Aborted
    {
        get
        {
            lock (_gate) return _error is not null ? new CancellationToken(canceled: true) : (_aborted ??= new CancellationTokenSource()).Token;
        }
    }

    /// <summary>Receive window that memory was reserved for.</summary>
    public uint ReservedWindow => _receiveWindow;

    /// <summary>Whether the window has grown in one step. Such a window is renewed early, so that the sender does not run dry.</summary>
    public bool IsWidened { get; private set; }

    /// <summary>Whether the remote peer has not yet acknowledged this stream.</summary>
    public bool AwaitsAck { get; set; }

    public TrafficClass Class { get; set; } = TrafficClass.Waiting;

    /// <summary>Whether the receive window stays at its present size.</summary>
    public bool HasFixedWindow { get; set; }

    /// <summary>
    /// A number that changes whenever the stream sends or receives bytes, or the remote peer reports that it has read some. While the stream
    /// waits for its turn, the progress of the whole connection counts.
    /// </summary>
    public long Progress => Volatile.Read(ref _progress) + (_ticket is { IsQueued: true } ? _session.Output.Written : 0);

    /// <summary>Sends bytes as the window and the session's line allow. One call at a time.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken, bool hold = false)
    {
        while (!data.IsEmpty)
        {
            int allowed = TakeWindow(data.Length);
            if (allowed == 0)
            {
                Flush();
                if (_writer.IsFlushCanceled) return;
                await _window.WaitAsync(cancellationToken);
                continue;
            }
            int urgent = Class == TrafficClass.Control && allowed <= MaxUrgentBytes ? allowed : (int)Math.Max(0, FirstUrgentBytes - _sent);
            int n = _session.Output.TryAppend(Id, data.Span[..allowed], urgent, hold);
            if (n > 0)
            {
                OnSent(n, allowed, hold);
                data = data[n..];
                continue;
            }
            var ticket = _ticket ??= new SendTicket(Id);
            _session.Output.Enqueue(ticket, data[..allowed], Class);
            try
            {
                // The signal may be left over from a wait that was cancelled.
                while (IsAlive && _session.Output.IsWaiting(ticket)) await ticket.Done.WaitAsync(cancellationToken);
            }
            finally
            {
                n = allowed - _session.Output.Withdraw(ticket);
                OnSent(n, allowed, hold);
            }
            data = data[n..];
        }
    }

    private void OnSent(int count, int allowed, bool hold)
    {
        if (count < allowed) ReturnWindow((uint)(allowed - count));
        _sent += count;
        Interlocked.Add(ref _progress, count);
        // Held bytes are a proposal that goes ahead of the writer's own.
        if (!hold) _writer.OnSent(count);
    }

    /// <summary>Sends delayed frames.</summary>
    public void Flush() => _session.Output.Flush();

    private int TakeWindow(int wanted)
    {
        lock (_gate)
        {
            if (_error is not null) throw Rethrown(_error);
            if (_writeClosed) throw new InvalidOperationException("The stream was closed for writing.");
            int n = (int)Math.Min((uint)wanted, _sendWindow);
            _sendWindow -= (uint)n;
            return n;
        }
    }

    private void ReturnWindow(uint n)
    {
        lock (_gate) _sendWindow += n;
    }

    // Each thrower gets an exception of its own, because they are thrown on several threads.
    private static Exception Rethrown(Exception error) => error switch
    {
        StreamResetException reset => new StreamResetException(reset.Code, reset.ByRemote),
        _ => new ConnectionClosedException(error.Message, error),
    };

    internal void WakeWriter() => _window.Set();

    /// <summary>Closes the write side (FIN).</summary>
    public void CloseWrite()
    {
        lock (_gate)
        {
            if (_writeClosed || _error is not null) return;
            _writeClosed = true;
        }
        _session.Output.Append(new YamuxHeader(YamuxType.WindowUpdate, YamuxFlags.Fin, Id, 0));
        _window.Set();
        ForgetIfDone();
    }

    /// <summary>Closes the read side locally. Received data is dropped, and the window is not renewed.</summary>
    public void CloseRead()
    {
        lock (_gate) _readClosed = true;
        ForgetIfDone();
    }

    /// <summary>Ends both directions immediately.</summary>
    public void Reset(uint code)
    {
        if (!Fail(new StreamResetException(code, byRemote: false))) return;
        _session.Output.Append(new YamuxHeader(YamuxType.WindowUpdate, YamuxFlags.Rst, Id, code));
        _session.RemoveStream(this);
    }

    /// <summary>Ends the stream without notifying the remote peer; returns false if it had ended before.</summary>
    public bool Fail(Exception reason)
    {
        lock (_gate)
        {
            if (_error is not null || _finished) return false;
            _error = reason;
            if (!_remoteClosed) _inbound.Writer.Complete(Rethrown(reason));
            _remoteClosed = true;
        }
        _window.Set();
        _ticket?.Done.Set();
        // Continuations must not run on the session's read loop.
        if (_aborted is not null) _ = _aborted.CancelAsync();
        return true;
    }

    public void OnRemoteReset(uint code)
    {
        Fail(new StreamResetException(code, byRemote: true));
        _session.RemoveStream(this);
    }

    public void OnRemoteFin()
    {
        lock (_gate)
        {
            if (_remoteClosed) return;
            _remoteClosed = true;
            _inbound.Writer.Complete();
        }
        ForgetIfDone();
    }

    public void OnWindowUpdate(uint delta)
    {
        lock (_gate) _sendWindow = (uint)Math.Min((ulong)_sendWindow + delta, uint.MaxValue);
        Interlocked.Increment(ref _progress);
        _window.Set();
    }

    /// <summary>Checks a data frame against the window before its payload is read; returns false if it exceeds the window.</summary>
    public bool TryAdmit(uint length)
    {
        lock (_gate)
        {
            if (length > _credit) return false;
            _credit -= length;
            _unread += length;
            return true;
        }
    }

    public void OnData(ReadOnlySpan<byte> data)
    {
        lock (_gate)
        {
            if (_remoteClosed || _readClosed) return;
            Interlocked.Add(ref _progress, data.Length);
            _inbound.Writer.Write(data);
            var flush = _inbound.Writer.FlushAsync();
            System.Diagnostics.Debug.Assert(flush.IsCompleted, "the inbound pipe has no threshold");
        }
    }

    /// <summary>The application took bytes: renews the window once half of it is used up, and doubles it if that happened within four round trips.</summary>
    public void OnConsumed(long bytes)
    {
        uint delta;
        lock (_gate)
        {
            _unread -= (uint)bytes;
            if (_remoteClosed || _readClosed || _error is not null) return;
            uint open = _credit + _unread;
            if (open >= _receiveWindow) return;
            delta = _receiveWindow - open;
            bool isDue = delta >= _receiveWindow / (IsWidened ? 8 : 2);
            if (!isDue && (_credit > 0 || _session.Time.GetElapsedTime(_windowEpoch) < MaxRenewalDelay)) return;
            var rtt = _session.RoundTrip;
            if (isDue && !HasFixedWindow && rtt > TimeSpan.Zero && _session.Time.GetElapsedTime(_windowEpoch) < 4 * rtt)
            {
                uint grown = (uint)Math.Min(2UL * _receiveWindow, _session.Options.MaxWindow);
                if (!IsWidened && _session.TryWiden(_receiveWindow, out uint wide))
                {
                    delta += wide - _receiveWindow;
                    (_receiveWindow, IsWidened) = (wide, true);
                }
                else if (grown > _receiveWindow && _session.Memory.TryReserve(grown - _receiveWindow))
                {
                    delta += grown - _receiveWindow;
                    _receiveWindow = grown;
                }
            }
            _credit += delta;
            _windowEpoch = _session.Time.GetTimestamp();
        }
        _session.Output.Append(new YamuxHeader(YamuxType.WindowUpdate, YamuxFlags.None, Id, delta));
    }

    private void ForgetIfDone()
    {
        lock (_gate)
        {
            if (_finished || !_writeClosed || !(_readClosed || _remoteClosed)) return;
            _finished = true;
            // The read side is closed: a late reader gets the end of the stream.
            if (!_remoteClosed) _inbound.Writer.Complete();
            _remoteClosed = true;
        }
        _session.RemoveStream(this);
    }
}
