namespace Cluster.Gateway.Access;

/// <summary>
/// A token bucket that holds the requests of one second. Further requests are delayed before any is refused, because clients such as Kubo
/// never repeat one. The limiters of .NET take no <see cref="TimeProvider"/>. Thread-safe.
/// </summary>
internal sealed class RequestRate(int perSecond, TimeProvider timeProvider)
{
    private const int MaxDelaySeconds = 5;

    /// <summary>Each delayed request keeps a connection, and one user must not take all of those.</summary>
    private const int MaxDelayed = 128;

    private readonly Lock _lock = new();
    private long _updated = timeProvider.GetTimestamp();
    private double _used;

    public int PerSecond => perSecond;

    /// <summary>Counts a request and returns the time for which it has to wait, or returns null if too many are waiting.</summary>
    public TimeSpan? TryTake()
    {
        if (perSecond == 0)
            return TimeSpan.Zero;
        lock (_lock)
        {
            var now = timeProvider.GetTimestamp();
            _used = Math.Max(0, _used - (timeProvider.GetElapsedTime(_updated, now).TotalSeconds * perSecond));
            _updated = now;
            var delayed = _used + 1 - perSecond;
            if (delayed > Math.Min(MaxDelayed, (long)MaxDelaySeconds * perSecond))
                return null;
            _used++;
            return TimeSpan.FromSeconds(Math.Max(0, delayed) / perSecond);
        }
    }
}
