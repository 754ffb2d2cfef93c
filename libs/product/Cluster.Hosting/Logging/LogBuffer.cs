using System.Buffers;
using System.Text;

namespace Cluster.Hosting.Logging;

/// <summary>
/// Writes log lines in the background, so that a request never waits for its log. If the reader of the log is too slow, <see cref="MaxPendingBytes"/> are kept and
/// new lines are dropped; their number is logged when there is room again. Thread-safe.
/// </summary>
internal sealed class LogBuffer : IThreadPoolWorkItem, IDisposable
{
    /// <summary>Lines waiting to be written; some 30,000.</summary>
    public const int MaxPendingBytes = 4 << 20;

    /// <summary>A pipe takes so much at once without mixing it with the lines of other processes.</summary>
    private const int MaxWriteBytes = 4096;

    /// <summary>Minimum time between two writes, so that a busy service writes many lines at once.</summary>
    private const int WriteIntervalMilliseconds = 10;

    /// <summary>Larger buffers are not kept after a burst.</summary>
    private const int MaxRetainedBytes = 64 << 10;

    /// <summary>Time for which the end of the process waits for a reader that has stopped reading.</summary>
    private static readonly TimeSpan exitTimeout = TimeSpan.FromSeconds(2);

    private readonly Action<ReadOnlySpan<byte>> _write;
    private readonly Func<long, string> _dropped;
    private readonly Lock _lock = new();
    private readonly Lock _writing = new();
    private ArrayBufferWriter<byte> _pending = new(MaxWriteBytes);
    private ArrayBufferWriter<byte> _spare = new(MaxWriteBytes);
    private readonly Timer _timer;
    private bool _scheduled;
    private bool _disposed;
    private long _lastWrite = -WriteIntervalMilliseconds;
    private long _droppedLines;

    /// <param name="write">Writes complete lines.</param>
    /// <param name="dropped">Formats the line that reports a number of dropped lines.</param>
    public LogBuffer(Action<ReadOnlySpan<byte>> write, Func<long, string> dropped)
    {
        _write = write;
        _dropped = dropped;
        _timer = new Timer(static buffer => ((LogBuffer)buffer!).WriteSome(), this, Timeout.Infinite, Timeout.Infinite);
        AppDomain.CurrentDomain.ProcessExit += OnExit;
        AppDomain.CurrentDomain.UnhandledException += OnExit;
    }

    /// <summary>Adds a line with its line end.</summary>
    public void Add(ReadOnlySpan<byte> line)
    {
        lock (_lock)
        {
            if (_pending.WrittenCount > 0 && _pending.WrittenCount + line.Length > MaxPendingBytes)
            {
                _droppedLines++;
                return;
            }

            _pending.Write(line);
            if (_scheduled || _disposed)
                return;
            _scheduled = true;

            // A single line is written at once.
            if (Environment.TickCount64 - _lastWrite < WriteIntervalMilliseconds)
            {
                _timer.Change(WriteIntervalMilliseconds, Timeout.Infinite);
                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Writes what is pending; returns when it is written.</summary>
    public void Flush()
    {
        lock (_writing)
        {
            while (Take() is { } lines)
                WriteLines(lines.WrittenSpan);
        }
    }

    void IThreadPoolWorkItem.Execute() => WriteSome();

    public void Dispose()
    {
        lock (_lock)
            _disposed = true;
        _timer.Dispose();
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        AppDomain.CurrentDomain.UnhandledException -= OnExit;
        FlushBeforeExit();
    }

    /// <summary>Writes what is pending, but does not wait long for a reader that has stopped reading.</summary>
    public void FlushBeforeExit()
    {
        // A thread of its own: the pool's may all be busy, and a write to a full pipe cannot be cancelled.
        var flushing = new Thread(Flush, 256 << 10) { IsBackground = true, Name = "log flush" };
        flushing.Start();
        flushing.Join(exitTimeout);
    }

    private void OnExit(object? sender, EventArgs e) => FlushBeforeExit();

    /// <summary>Writes what is pending now. Lines that arrive meanwhile are left to the next write.</summary>
    private void WriteSome()
    {
        lock (_writing)
        {
            if (Take() is { } lines)
                WriteLines(lines.WrittenSpan);
        }

        lock (_lock)
        {
            _lastWrite = Environment.TickCount64;
            _scheduled = (_pending.WrittenCount > 0 || _droppedLines > 0) && !_disposed;
            if (_scheduled)
                _timer.Change(WriteIntervalMilliseconds, Timeout.Infinite);
        }
    }

    private ArrayBufferWriter<byte>? Take()
    {
        lock (_lock)
        {
            if (_droppedLines > 0)
            {
                Encoding.UTF8.GetBytes(_dropped(_droppedLines), _pending);
                _droppedLines = 0;
            }

            if (_pending.WrittenCount == 0)
                return null;

            var taken = _pending;
            _pending = _spare.Capacity > MaxRetainedBytes ? new ArrayBufferWriter<byte>(MaxWriteBytes) : _spare;
            _pending.ResetWrittenCount();
            _spare = taken;
            return taken;
        }
    }

    /// <summary>Writes as many lines at once as a pipe takes in one piece.</summary>
    private void WriteLines(ReadOnlySpan<byte> lines)
    {
        while (!lines.IsEmpty)
        {
            var length = lines.Length;
            if (length > MaxWriteBytes)
            {
                length = lines[..MaxWriteBytes].LastIndexOf((byte)'\n') + 1;
                if (length == 0)
                    length = lines.IndexOf((byte)'\n') + 1;
                if (length == 0)
                    length = lines.Length;
            }

            _write(lines[..length]);
            lines = lines[length..];
        }
    }
}
