namespace Cluster.Hosting.Clocks;

/// <summary>
/// Notices jumps of the wall clock, by comparing it with the monotonic clock and with the record of the last run. Every reading makes that
/// comparison, so no caller can act on a jump before it has been noticed. Thread-safe.
/// </summary>
/// <param name="timeProvider">Both clocks.</param>
/// <param name="last">The record of the last run; null if there is none.</param>
public sealed class ClockGuard(TimeProvider timeProvider, ClockRecord? last = null)
{
    private readonly Lock _lock = new();
    private ClockRecord _record = last?.Resume(timeProvider.GetUtcNow()) ?? new(timeProvider.GetUtcNow());
    private long _timestamp = timeProvider.GetTimestamp();

    /// <summary>Keeps a record for the next run; null if none is kept.</summary>
    public Action<ClockRecord>? Save { get; init; }

    /// <summary>The last time that the previous run has recorded; null at the first start.</summary>
    public DateTimeOffset? LastRunTime { get; } = last?.Time;

    /// <summary>Whether a jump forward is in doubt.</summary>
    public bool MayBeAhead => Read().Jump > TimeSpan.Zero;

    /// <summary>Returns the time by which things may expire, which leaves out a jump forward for as long as that is in doubt.</summary>
    public DateTimeOffset GetSafeTime()
    {
        var (time, jump, _) = Read();
        return jump > TimeSpan.Zero ? time - jump : time;
    }

    public ClockRecord Read()
    {
        lock (_lock)
        {
            var before = _timestamp;
            _timestamp = timeProvider.GetTimestamp();
            return _record = _record.Advance(timeProvider.GetUtcNow(), timeProvider.GetElapsedTime(before, _timestamp));
        }
    }

    /// <summary>Accepts the present time. Returns the record from before.</summary>
    public ClockRecord Confirm()
    {
        lock (_lock)
        {
            var before = Read();
            _record = new(before.Time);
            return before;
        }
    }

    /// <summary>Hands the present record to <see cref="Save"/>.</summary>
    public void Flush()
    {
        lock (_lock)
            Save?.Invoke(Read());
    }
}
