using System.IO.Pipelines;
using Libp2p.Transport;

namespace Libp2p.Simulation;

/// <summary>One direction of a simulated connection: bytes arrive in order, each write after its time.</summary>
internal sealed class InMemoryPipe(InMemoryNetwork network, int from, int to)
{
    private const int MaxUnread = 1 << 20;
    private const int PacketBytes = 4096;

    private readonly Lock _gate = new();
    private readonly Queue<(long Due, byte[] Bytes)> _inFlight = new();
    private readonly Pipe _arrived = new(new PipeOptions(pauseWriterThreshold: 0, resumeWriterThreshold: 0, useSynchronizationContext: false));
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITimer? _timer;
    private long _lastDue;
    private bool _closing;
    private bool _closed;
    private long _unread;
    private long _busyUntil;
    private long _written;
    private long _delivered;

    public PipeReader Reader => _arrived.Reader;

    public long Delivered => Volatile.Read(ref _delivered);

    public long Backlog => Volatile.Read(ref _written) - Delivered;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        if (bytes.IsEmpty) return;
        cancellationToken.ThrowIfCancellationRequested();
        var (delay, conditions, time) = (network.NextDelay(), network.Conditions, network.Time);
        long rate = conditions.BytesPerSecond;
        lock (_gate)
        {
            if (_closing || _closed) throw new IOException("The connection is closed.");
            _busyUntil = Math.Max(_busyUntil, time.GetTimestamp());
            _written += bytes.Length;
            for (var rest = bytes; !rest.IsEmpty;)
            {
                int n = rate > 0 ? Math.Min(rest.Length, PacketBytes) : rest.Length;
                if (rate > 0) _busyUntil += n * time.TimestampFrequency / rate;
                _lastDue = Math.Max(_busyUntil + (long)(delay.TotalSeconds * time.TimestampFrequency), _lastDue);
                _inFlight.Enqueue((_lastDue, rest[..n].ToArray()));
                rest = rest[n..];
            }
        }
        Deliver();
        if (rate > 0 && time.GetElapsedTime(time.GetTimestamp(), _busyUntil) - TimeSpan.FromSeconds((double)conditions.BufferBytes / rate) is { Ticks: > 0 } full)
            await await Task.WhenAny(Task.Delay(full, time, cancellationToken), _ended.Task);
        // Bytes that were not read yet hold the writer up, like a full socket buffer.
        while (!_closed && Volatile.Read(ref _unread) > MaxUnread) await Task.Delay(TimeSpan.FromMilliseconds(1), network.Time, cancellationToken);
    }

    public void OnRead(int bytes) => Interlocked.Add(ref _unread, -bytes);

    /// <summary>Delivers data that is due, unless the hosts are partitioned.</summary>
    public void Deliver()
    {
        lock (_gate)
        {
            if (_closed) return;
            bool open = network.Reaches(from, to);
            long now = network.Time.GetTimestamp();
            bool any = false;
            while (open && _inFlight.TryPeek(out var next) && next.Due <= now)
            {
                _inFlight.Dequeue();
                next.Bytes.CopyTo(_arrived.Writer.GetMemory(next.Bytes.Length));
                _arrived.Writer.Advance(next.Bytes.Length);
                Interlocked.Add(ref _unread, next.Bytes.Length);
                _delivered += next.Bytes.Length;
                any = true;
            }
            if (any) _ = _arrived.Writer.FlushAsync().AsTask();
            if (_inFlight.Count == 0)
            {
                if (_closing) Finish();
                return;
            }
            // While parted, healing is what delivers.
            if (!open) return;
            var wait = network.Time.GetElapsedTime(now, _inFlight.Peek().Due);
            _timer ??= network.Time.CreateTimer(static state => ((InMemoryPipe)state!).Deliver(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Change(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>No more writes; what is on its way still arrives.</summary>
    public void Close()
    {
        lock (_gate)
        {
            if (_closing) return;
            _closing = true;
            _ended.TrySetResult();
        }
        Deliver();
    }

    /// <summary>Closes the read side.</summary>
    public void Abandon()
    {
        lock (_gate)
        {
            if (!_closed) Finish();
        }
    }

    private void Finish()
    {
        _closed = true;
        _inFlight.Clear();
        _timer?.Dispose();
        _arrived.Writer.Complete();
        network.Forget(this);
    }

    public bool IsClosed => _closed;
}

/// <summary>Both directions of a simulated connection, seen from one end.</summary>
internal sealed class InMemoryStream(InMemoryPipe incoming, InMemoryPipe outgoing) : AsyncStreamDecorator(Null)
{
    public LinkCounters? ReadCounters() => new LinkCounters(incoming.Delivered, outgoing.Delivered, outgoing.Backlog);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ReadResult result;
        try
        {
            result = await incoming.Reader.ReadAsync(cancellationToken);
        }
        catch (InvalidOperationException e)
        {
            throw new IOException("The connection is closed.", e);
        }
        if (result.IsCanceled) throw new IOException("The connection is closed.");
        int n = (int)Math.Min(buffer.Length, result.Buffer.Length);
        var taken = result.Buffer.Slice(0, n);
        System.Buffers.BuffersExtensions.CopyTo(taken, buffer.Span);
        incoming.Reader.AdvanceTo(taken.End);
        incoming.OnRead(n);
        return n;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // The remote end is closed: TCP would return a reset.
        if (outgoing.IsClosed) throw new IOException("The peer closed the connection.");
        return outgoing.WriteAsync(buffer, cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            outgoing.Close();
            incoming.Abandon();
            incoming.Reader.CancelPendingRead();
        }
        base.Dispose(disposing);
    }
}
