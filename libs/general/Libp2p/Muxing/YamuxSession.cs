using System.Buffers;
using System.Threading.Channels;
using Libp2p.Transfers;
using Libp2p.Transport;

namespace Libp2p.Muxing;

/// <summary>A yamux session: many streams over one connection.</summary>
internal sealed class YamuxSession : IAsyncDisposable
{
    // Unacknowledged streams a Go peer allows, and so do we.
    private const int MaxInFlight = 256;
    private const int ReadBuffer = 128 * 1024;
    private const int MaxWidenedStreams = 8;
    private const int MinWideningFactor = 8;
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly Stream _transport;
    private readonly bool _client;
    private readonly Lock _gate = new();
    private readonly Dictionary<uint, YamuxStream> _streams = [];
    private readonly Channel<YamuxStream> _accepted;
    private readonly SemaphoreSlim _inFlight = new(MaxInFlight);
    private readonly TaskCompletionSource<Exception> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly YamuxKeepAlive _keepAlive;
    private readonly LinkActivity _activity;
    private long _received;
    private uint _nextId;
    private bool _ended;
    private Task _running = Task.CompletedTask;
    private int _widenedStreams;

    public YamuxSession(
        Stream transport, bool client, YamuxOptions options, IMemoryManager memory, TimeProvider timeProvider, Func<LinkCounters?>? readCounters = null)
    {
        _transport = transport;
        _client = client;
        Options = options;
        Memory = memory;
        Time = timeProvider;
        _nextId = client ? 1u : 2u;
        // A real link counts as slow until it has proved otherwise.
        Output = new YamuxSendQueue(transport, timeProvider, Abort, readCounters is null ? BatchSize.MaxBytes : BatchSize.MinBytes)
        {
            MaxPayload = options.MaxFrame - YamuxHeader.Size,
        };
        _activity = new LinkActivity(readCounters, timeProvider);
        _keepAlive = new YamuxKeepAlive(this, _activity);
        _accepted = Channel.CreateBounded<YamuxStream>(new BoundedChannelOptions(options.AcceptBacklog) { FullMode = BoundedChannelFullMode.Wait });
    }

    public YamuxOptions Options { get; }

    public IMemoryManager Memory { get; }

    public TimeProvider Time { get; }

    public YamuxSendQueue Output { get; }

    /// <summary>Bytes that were sent and received.</summary>
    public long Traffic => Output.Written + Volatile.Read(ref _received);

    /// <summary>The last measured round trip; zero before the first.</summary>
    public TimeSpan RoundTrip => _keepAlive.RoundTrip;

    /// <summary>The shortest measured round trip, which queues and stalls do not distort; zero before the first.</summary>
    public TimeSpan ShortestRoundTrip => _keepAlive.ShortestRoundTrip;

    public ILiveness Liveness => _keepAlive;

    /// <summary>The timestamp of the last sign of life.</summary>
    public long LastHeard => _activity.LastHeard;

    /// <summary>Completes with the reason when the session has ended.</summary>
    public Task<Exception> Closed => _closed.Task;

    /// <summary>Whether the session has ended. Set before the streams fail, so that no caller retries on this session.</summary>
    public bool HasEnded => Volatile.Read(ref _ended);

    public int StreamCount
    {
        get
        {
            lock (_gate) return _streams.Count;
        }
    }

    /// <summary>Starts the read loop and the keep-alive.</summary>
    public void Start()
    {
        _running = Task.WhenAll(Task.Run(ReadAsync), Output.RunAsync());
        if (Options.KeepAlive) _keepAlive.Start();
    }

    /// <summary>Opens a stream; waits while too many are unacknowledged.</summary>
    /// <param name="hold">Whether the opening may wait for the stream's first bytes, to leave together with them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async ValueTask<YamuxStream> OpenAsync(bool hold, CancellationToken cancellationToken)
    {
        if (!_inFlight.Wait(0, CancellationToken.None)) await _inFlight.WaitAsync(cancellationToken);
        YamuxStream stream;
        lock (_gate)
        {
            if (_ended)
            {
                // Wake the next waiter too.
                _inFlight.Release();
                throw new ConnectionClosedException("The connection is closed.");
            }
            if (!Memory.TryReserve(YamuxOptions.InitialWindow))
            {
                _inFlight.Release();
                throw new ResourceLimitException("memory of the connection's streams");
            }
            stream = new YamuxStream(this, _nextId, inboundStream: false, extraWindow: 0) { AwaitsAck = true };
            _streams.Add(_nextId, stream);
            _nextId += 2;
            // Queued under the lock, so that ids go out in order; written after it.
            Output.Append(new YamuxHeader(YamuxType.WindowUpdate, YamuxFlags.Syn, stream.Id, 0), hold: true);
        }
        if (!hold) Output.Flush();
        return stream;
    }

    /// <summary>Returns the next stream that the remote peer opened; null after the end of the session.</summary>
    public async ValueTask<YamuxStream?> AcceptAsync(CancellationToken cancellationToken)
    {
        while (await _accepted.Reader.WaitToReadAsync(cancellationToken))
        {
            if (!_accepted.Reader.TryRead(out YamuxStream? stream)) continue;
            // One that was reset while it waited needs no acknowledgement.
            if (stream.IsAlive) Output.Append(new YamuxHeader(YamuxType.WindowUpdate, YamuxFlags.Ack, stream.Id, 0));
            return stream;
        }
        return null;
    }

    /// <summary>Reserves the window that <see cref="YamuxOptions.TargetBytesPerSecond"/> needs, for a few streams at a time.</summary>
    public bool TryWiden(uint window, out uint wide)
    {
        wide = (uint)Math.Min(Options.TargetBytesPerSecond * RoundTrip.TotalSeconds, Options.MaxWindow);
        if (wide < MinWideningFactor * (long)window) return false;

        // As much again must stay free, because a peer whose windows have taken all memory can open no stream.
        long extra = wide - window;
        if (Interlocked.Increment(ref _widenedStreams) > MaxWidenedStreams || !Memory.TryReserve(2 * extra))
        {
            Interlocked.Decrement(ref _widenedStreams);
            return false;
        }
        Memory.Release(extra);
        return true;
    }

    public void RemoveStream(YamuxStream stream)
    {
        bool removed;
        lock (_gate) removed = _streams.Remove(stream.Id);
        if (!removed) return;
        if (stream.IsWidened) Interlocked.Decrement(ref _widenedStreams);
        Memory.Release(stream.ReservedWindow);
        Acknowledge(stream);
    }

    private void Acknowledge(YamuxStream stream)
    {
        lock (_gate)
        {
            if (!stream.AwaitsAck) return;
            stream.AwaitsAck = false;
        }
        _inFlight.Release();
    }

    private async Task ReadAsync()
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ReadBuffer);
        int start = 0, end = 0;
        // The current data frame: target of its payload (null: dropped) and remaining length.
        YamuxStream? target = null;
        uint due = 0;
        bool last = false;
        try
        {
            while (true)
            {
                while (true)
                {
                    if (due > 0)
                    {
                        int n = (int)Math.Min(due, (uint)(end - start));
                        if (n == 0) break;
                        target?.OnData(buffer.AsSpan(start, n));
                        start += n;
                        due -= (uint)n;
                        if (due == 0 && last) target?.OnRemoteFin();
                        continue;
                    }
                    if (end - start < YamuxHeader.Size) break;
                    if (!YamuxHeader.TryRead(buffer.AsSpan(start), out var header)) throw ProtocolError("sent a frame of an unknown version or type");
                    start += YamuxHeader.Size;
                    target = Handle(header);
                    if (header.Type != YamuxType.Data) continue;
                    due = header.Length;
                    last = header.Has(YamuxFlags.Fin);
                    if (due == 0 && last) target?.OnRemoteFin();
                }
                if (start == end) start = end = 0;
                else if (buffer.Length - end < YamuxHeader.Size)
                {
                    buffer.AsSpan(start, end - start).CopyTo(buffer);
                    (start, end) = (0, end - start);
                }
                int read = await _transport.ReadAsync(buffer.AsMemory(end));
                if (read == 0) throw new ConnectionClosedException("The peer closed the connection.");
                end += read;
                _activity.MarkRead();
                Volatile.Write(ref _received, _received + read);
            }
        }
        catch (ConnectionClosedException e)
        {
            Abort(e);
        }
        catch (Exception e)
        {
            Abort(new ConnectionClosedException("The connection broke while reading: " + e.Message, e));
        }
        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Acts on a header; returns the stream that the payload of a data frame belongs to.</summary>
    private YamuxStream? Handle(YamuxHeader header)
    {
        switch (header.Type)
        {
            case YamuxType.Ping:
                if (header.Has(YamuxFlags.Syn)) Output.Append(new YamuxHeader(YamuxType.Ping, YamuxFlags.Ack, 0, header.Length));
                else _keepAlive.OnPong(header.Length);
                return null;
            case YamuxType.GoAway:
                throw new ConnectionClosedException(header.Length switch
                {
                    0 => "The peer is going away.",
                    1 => "The peer ended the connection because of a protocol error.",
                    2 => "The peer ended the connection because of an internal error.",
                    var code => $"The peer ended the connection with code 0x{code:x}.",
                });
            default:
                if (header.Has(YamuxFlags.Syn)) OnOpened(header);
                YamuxStream? stream;
                lock (_gate) _streams.TryGetValue(header.StreamId, out stream);
                if (stream is not null) HandleFlags(stream, header);
                return stream;
        }
    }

    private void HandleFlags(YamuxStream stream, YamuxHeader header)
    {
        bool update = header.Type == YamuxType.WindowUpdate;
        if (header.Has(YamuxFlags.Ack)) Acknowledge(stream);
        if (header.Has(YamuxFlags.Rst))
        {
            stream.OnRemoteReset(update ? header.Length : StreamErrorCode.None);
            return;
        }
        if (update)
        {
            // A SYN's extra window was granted when the stream was made.
            if (header.Length > 0 && !header.Has(YamuxFlags.Syn)) stream.OnWindowUpdate(header.Length);
            if (header.Has(YamuxFlags.Fin)) stream.OnRemoteFin();
        }
        else if (!stream.TryAdmit(header.Length))
        {
            throw ProtocolError($"sent more than the window of stream {stream.Id} allows");
        }
    }

    private void OnOpened(YamuxHeader header)
    {
        uint id = header.StreamId;
        // The dialer's ids are odd, the listener's even.
        if (id == 0 || (id % 2 == 1) == _client) throw ProtocolError($"opened a stream with the id {id}, which is not its to use");
        uint extra = header.Type == YamuxType.WindowUpdate ? header.Length : 0;
        var stream = new YamuxStream(this, id, inboundStream: true, extra);
        bool refused = !Memory.TryReserve(YamuxOptions.InitialWindow);
        uint code = StreamErrorCode.ResourceLimitExceeded;
        if (!refused)
        {
            lock (_gate)
            {
                // A stream added after the end of the session would never fail.
                if (_ended || !_streams.TryAdd(id, stream))
                {
                    Memory.Release(YamuxOptions.InitialWindow);
                    if (_ended) return;
                    throw ProtocolError($"opened stream {id} twice");
                }
            }
            if (_accepted.Writer.TryWrite(stream)) return;
            // Too many wait for an accept: this one goes.
            RemoveStream(stream);
            code = StreamErrorCode.None;
        }
        Output.Append(new YamuxHeader(YamuxType.WindowUpdate, YamuxFlags.Rst, id, code));
    }

    private ConnectionClosedException ProtocolError(string what)
    {
        Output.Append(new YamuxHeader(YamuxType.GoAway, YamuxFlags.None, 0, 1));
        return new ConnectionClosedException($"The peer broke the yamux protocol: it {what}.");
    }

    /// <summary>Ends the session immediately; all streams fail with the reason.</summary>
    public void Abort(Exception reason)
    {
        YamuxStream[] orphans;
        lock (_gate)
        {
            if (_ended) return;
            _ended = true;
            orphans = [.. _streams.Values];
            _streams.Clear();
        }
        _keepAlive.Stop();
        Output.Close();
        _transport.Dispose();
        _accepted.Writer.TryComplete();
        foreach (var stream in orphans)
        {
            stream.Fail(reason);
            Memory.Release(stream.ReservedWindow);
            Acknowledge(stream);
        }
        _closed.TrySetResult(reason);
    }

    /// <summary>Ends the session after queued data was sent. Sends a code other than zero to the remote peer.</summary>
    public async Task CloseAsync(uint code = 0)
    {
        if (code != 0) Output.Append(new YamuxHeader(YamuxType.GoAway, YamuxFlags.None, 0, code));
        try
        {
            await Output.DrainAsync().WaitAsync(DrainTimeout, Time);
        }
        catch (TimeoutException)
        {
            // The remote peer does not read; the remaining data is dropped.
        }
        Abort(new ConnectionClosedException("The connection was closed."));
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        _inFlight.Dispose();
    }
}
