using Cluster.Consensus.Metrics;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// The members in CRDT mode: the local peer and those with a valid metric, in order. Nearly every request needs them, so the list is kept
/// until a metric changes or expires. Thread-safe.
/// </summary>
internal sealed class CrdtPeerset(PeerId localPeer, MetricCache metrics, string metricName, TimeProvider timeProvider)
{
    private volatile Members? _last;

    public IReadOnlyList<PeerId> Get()
    {
        var (version, now) = (metrics.Version, GoTime.Now(timeProvider).UnixNanoseconds);
        if (_last is { } last && last.Version == version && now >= last.From && now <= last.Until)
            return last.Peers;

        var valid = metrics.Latest(metricName);
        IReadOnlyList<PeerId> peers = [.. valid.Select(static metric => metric.Peer).Append(localPeer).Distinct().Order()];
        _last = new(peers, version, now, valid.Select(static metric => metric.Expire).DefaultIfEmpty(long.MaxValue).Min());
        return peers;
    }

    /// <summary>A list that holds for one version of the metrics, between two times in Unix nanoseconds.</summary>
    private sealed record Members(IReadOnlyList<PeerId> Peers, long Version, long From, long Until);
}
