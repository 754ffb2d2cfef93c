namespace Cluster.Connector.Healing;

/// <summary>Limits the rate at which all scrubs together read. Thread-safe.</summary>
public sealed class ScrubThrottle(long bytesPerSecond, TimeProvider timeProvider)
{
    // A hard disk makes about 85 seeks a second, however small the blocks are. The default rate allows 80 reads.
    private const int MinBytesPerRead = 250_000;

    // Timers are too coarse for the delay of a single read.
    private static readonly TimeSpan MaxBurst = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly long _createdAt = timeProvider.GetTimestamp();
    private TimeSpan _busyUntil;

    /// <summary>Returns the bytes that one read counts as.</summary>
    public static int GetCost(int bytes) => Math.Max(bytes, MinBytesPerRead);

    /// <summary>Counts bytes, and waits until the rate allows more.</summary>
    public Task WaitAsync(long bytes, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var now = timeProvider.GetElapsedTime(_createdAt);
            _busyUntil = (_busyUntil > now ? _busyUntil : now) + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
            return _busyUntil - now > MaxBurst ? Task.Delay(_busyUntil - now, timeProvider, cancellationToken) : Task.CompletedTask;
        }
    }
}
