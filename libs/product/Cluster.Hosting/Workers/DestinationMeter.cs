using Cluster.Contracts.V1;

namespace Cluster.Hosting.Workers;

/// <summary>
/// Measures how long one destination of an upload is busy. That time does not include its waits for the sender or for slower
/// destinations, so it tells how long the upload would take with this destination alone. A new meter is busy. Thread-safe.
/// </summary>
public sealed class DestinationMeter(TimeProvider timeProvider)
{
    private readonly Lock _lock = new();
    private long? _busySince = timeProvider.GetTimestamp();
    private TimeSpan _busyTime;
    private long _bytes;
    private bool _hasEnded;

    /// <summary>Notes that the destination has been given work.</summary>
    public void Begin()
    {
        lock (_lock)
            _busySince ??= _hasEnded ? null : timeProvider.GetTimestamp();
    }

    /// <summary>Notes that the destination has taken some bytes, and waits for more.</summary>
    public void Rest(long bytes = 0)
    {
        lock (_lock)
            (_busyTime, _busySince, _bytes) = (_busyTime + GetStandstill(), null, _bytes + bytes);
    }

    /// <summary>Notes that the destination has stored everything, or has failed.</summary>
    public void End()
    {
        lock (_lock)
        {
            _hasEnded = true;
            Rest();
        }
    }

    /// <summary>Returns the measurements so far.</summary>
    public DestinationProgress Read()
    {
        lock (_lock)
        {
            var standstill = GetStandstill();
            return new()
            {
                Bytes = _bytes,
                BusyMillis = (long)(_busyTime + standstill).TotalMilliseconds,
                StandstillMillis = (long)standstill.TotalMilliseconds,
                Ended = _hasEnded,
            };
        }
    }

    private TimeSpan GetStandstill() => _busySince is { } since ? timeProvider.GetElapsedTime(since) : TimeSpan.Zero;
}
