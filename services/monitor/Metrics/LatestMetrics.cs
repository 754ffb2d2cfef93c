using Cluster.Model;
using Libp2p;

namespace Cluster.Monitor.Metrics;

/// <summary>Changes of the latest valid metrics.</summary>
/// <param name="Metrics">New metrics.</param>
/// <param name="Expired">Metrics that expired or were replaced by an invalid one.</param>
public sealed record LatestMetricsChange(IReadOnlyList<Metric> Metrics, IReadOnlyList<Metric> Expired);

/// <summary>Keeps the latest valid metric of each name and peer, and reports expired ones, so that subscribers need no requests. Not thread-safe.</summary>
public sealed class LatestMetrics
{
    private readonly Dictionary<(PeerId Peer, string Name), Metric> _latest = [];
    private readonly PriorityQueue<(PeerId Peer, string Name), long> _deadlines = new();

    // The earliest deadline queued of each key: one entry a key, however often its metric is renewed.
    private readonly Dictionary<(PeerId Peer, string Name), long> _queued = [];

    /// <summary>All that is valid now.</summary>
    public IReadOnlyList<Metric> Current => [.. _latest.Values];

    /// <summary>Time of the next expiry in Unix nanoseconds, or null.</summary>
    public long? NextDeadline => _deadlines.TryPeek(out _, out var deadline) ? deadline : null;

    /// <summary>A metric was stored. Null when nothing changed.</summary>
    public LatestMetricsChange? Received(Metric metric, GoTime now)
    {
        ArgumentNullException.ThrowIfNull(metric);
        var key = (metric.Peer, metric.Name);
        if (metric.IsDiscarded(now))
            return _latest.Remove(key, out var replaced) ? new LatestMetricsChange([], [replaced]) : null;
        _latest[key] = metric;
        Queue(key, metric.Expire);
        return new LatestMetricsChange([metric], []);
    }

    /// <summary>Removes expired metrics; returns null if there are none.</summary>
    public LatestMetricsChange? Expire(GoTime now)
    {
        List<Metric>? expired = null;
        while (_deadlines.TryPeek(out var key, out var deadline) && (deadline < now.UnixNanoseconds || IsRenewed(key, deadline)))
        {
            _deadlines.Dequeue();
            if (_queued.GetValueOrDefault(key, long.MinValue) == deadline)
                _queued.Remove(key);
            if (!_latest.TryGetValue(key, out var metric))
                continue;
            if (metric.IsExpired(now))
            {
                _latest.Remove(key);
                (expired ??= []).Add(metric);
            }
            else
            {
                Queue(key, metric.Expire);
            }
        }
        return expired == null ? null : new LatestMetricsChange([], expired);
    }

    /// <summary>Removes the metrics of a peer; returns null if there are none.</summary>
    public LatestMetricsChange? RemovePeer(PeerId peer)
    {
        var gone = _latest.Values.Where(metric => metric.Peer == peer).ToList();
        foreach (var metric in gone)
            _latest.Remove((metric.Peer, metric.Name));
        return gone.Count == 0 ? null : new LatestMetricsChange([], gone);
    }

    /// <summary>Such a deadline is replaced before it is due, so that the monitor does not wake up for each peer that is well.</summary>
    private bool IsRenewed((PeerId Peer, string Name) key, long deadline) =>
        _latest.TryGetValue(key, out var metric) && metric.Expire > deadline;

    private void Queue((PeerId Peer, string Name) key, long deadline)
    {
        if (_queued.TryGetValue(key, out var earlier) && earlier <= deadline)
            return;
        _queued[key] = deadline;
        _deadlines.Enqueue(key, deadline);
    }
}
