using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Collects metrics on their way to a receiver, so that many share one message. Only a renewal waits, which is a metric that has the value
/// of its predecessor and expires later. It is due long before the predecessor expires, so the receiver sees no gap, and it sees a peer
/// fail at the same time as without the buffer. Does no I/O. Not thread-safe.
/// </summary>
/// <param name="maxDelay">The longest time for which a renewal waits.</param>
internal sealed class RenewalBuffer(TimeSpan maxDelay)
{
    /// <summary>A renewal waits for at most this part of the time that its predecessor has left.</summary>
    private const int LifetimeDivisor = 4;

    private const int MaxWaiting = 256;

    /// <summary>Any peer may publish any name. Metrics beyond this number never count as renewals.</summary>
    private const int MaxRemembered = 65_536;

    private readonly Dictionary<(string Name, PeerId Peer), Metric> _previous = [];
    private List<Metric> _waiting = [];

    /// <summary>The time at which the waiting metrics are due, in Unix nanoseconds.</summary>
    private long _dueAt = long.MaxValue;

    /// <summary>Adds metrics that have just arrived.</summary>
    public void Add(IEnumerable<Metric> metrics, GoTime now)
    {
        foreach (var metric in metrics)
        {
            var key = (metric.Name, metric.Peer);
            var delay = 0L;
            if (_previous.TryGetValue(key, out var previous) && IsRenewal(previous, metric) && !previous.IsDiscarded(now))
                delay = Math.Min((long)maxDelay.TotalNanoseconds, (previous.Expire - now.UnixNanoseconds) / LifetimeDivisor);
            if (previous is not null || _previous.Count < MaxRemembered)
                _previous[key] = metric;
            _waiting.Add(metric);
            _dueAt = Math.Min(_dueAt, now.UnixNanoseconds + (_waiting.Count < MaxWaiting ? delay : 0));
        }
    }

    /// <summary>Returns the time until the waiting metrics are due, or null if none waits.</summary>
    public TimeSpan? GetDelay(GoTime now)
    {
        if (_waiting.Count == 0)
            return null;

        // The upper bound matters when the clock was set back.
        return TimeSpan.FromTicks(Math.Clamp((_dueAt - now.UnixNanoseconds) / TimeSpan.NanosecondsPerTick, 0, maxDelay.Ticks));
    }

    /// <summary>Removes the waiting metrics and returns them in the order of their arrival.</summary>
    public IReadOnlyList<Metric> Take(GoTime now)
    {
        foreach (var (key, _) in _previous.Where(entry => entry.Value.IsDiscarded(now)))
            _previous.Remove(key);
        var taken = _waiting;
        (_waiting, _dueAt) = ([], long.MaxValue);
        return taken;
    }

    private static bool IsRenewal(Metric previous, Metric metric) =>
        metric.Expire >= previous.Expire && metric with { Expire = previous.Expire, ReceivedAt = previous.ReceivedAt } == previous;
}
