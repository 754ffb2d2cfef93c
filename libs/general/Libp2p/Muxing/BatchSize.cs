namespace Libp2p.Muxing;

/// <summary>
/// Chooses how much data one write to the transport carries. Nothing can overtake a write, so it is small on a slow link. On a fast link it
/// is large, which saves system calls. Does no I/O. One thread at a time may record, and any may read.
/// </summary>
internal sealed class BatchSize(int initialBytes, TimeProvider timeProvider)
{
    public const int MinBytes = 16 * 1024;

    /// <summary>Two frames of the largest size.</summary>
    public const int MaxBytes = 2 * 64 * 1024;

    // A batch may grow to this share of what was written in one period. Single quick writes prove nothing, since buffers take them.
    private const int BatchesPerPeriod = 8;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWriteTime = TimeSpan.FromMilliseconds(20);

    private long _periodStarted;
    private long _periodBytes;

    public int Bytes { get; private set; } = initialBytes;

    public bool IsFast => Bytes == MaxBytes;

    /// <summary>Records a write that has just ended. One that was slow without being blocked has only waited for a processor.</summary>
    public void Record(int bytes, long started, bool wasBlocked)
    {
        var now = timeProvider.GetTimestamp();
        var duration = timeProvider.GetElapsedTime(started, now);
        if (wasBlocked && duration > MaxWriteTime)
        {
            Bytes = (int)Math.Clamp(bytes * (MaxWriteTime / duration), MinBytes, Bytes);
            (_periodStarted, _periodBytes) = (now, 0);
        }
        else if (Bytes < MaxBytes)
        {
            if (timeProvider.GetElapsedTime(_periodStarted, now) > Period)
                (_periodStarted, _periodBytes) = (now, 0);
            _periodBytes += bytes;
            Bytes = (int)Math.Clamp(_periodBytes / BatchesPerPeriod, Bytes, MaxBytes);
        }
    }
}
