namespace Cluster.Gateway.Access;

/// <summary>A token bucket that holds the requests of one second. Those of .NET take no <see cref="TimeProvider"/>. Thread-safe.</summary>
internal sealed class RequestRate(int perSecond, TimeProvider timeProvider)
{
    private readonly Lock _lock = new();
    private long _updated = timeProvider.GetTimestamp();
    private double _used;

    public int PerSecond => perSecond;

    public bool TryTake()
    {
        if (perSecond == 0)
            return true;
        lock (_lock)
        {
            var now = timeProvider.GetTimestamp();
            _used = Math.Max(0, _used - (timeProvider.GetElapsedTime(_updated, now).TotalSeconds * perSecond));
            _updated = now;
            if (_used + 1 > perSecond)
                return false;
            _used++;
            return true;
        }
    }
}
