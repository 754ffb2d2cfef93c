namespace Cluster.Connector.Blocks;

/// <summary>
/// The clock by which the table dates hashes, in ticks. No two readings are equal. It follows the monotonic clock, and jumps ahead with the
/// time of day but never back, so that a hash never seems younger than it is. Not thread-safe.
/// </summary>
internal sealed class TableClock(long start, TimeProvider timeProvider)
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private long _base = start;
    private long _baseTimestamp = timeProvider.GetTimestamp();
    private DateTimeOffset _baseTime = timeProvider.GetUtcNow();
    private long _last = start;

    public long Read()
    {
        var (timestamp, time) = (timeProvider.GetTimestamp(), timeProvider.GetUtcNow());
        var (elapsed, byTimeOfDay) = (timeProvider.GetElapsedTime(_baseTimestamp, timestamp), time - _baseTime);
        var reading = _base + elapsed.Ticks;
        if ((byTimeOfDay - elapsed).Duration() > Tolerance)
            (_base, _baseTimestamp, _baseTime) = (reading = _base + Math.Max(elapsed.Ticks, byTimeOfDay.Ticks), timestamp, time);
        return _last = Math.Max(_last + 1, reading);
    }
}
