using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peerset;

/// <summary>
/// Records alerts, and reports a peer whose pings stopped as dead. Every alert is handled, whatever happened to earlier ones; v1.1.6's handler ends with the
/// first alert while repinning is disabled. The metrics of a peer that was removed from the peerset end, too, but that is no reason for an alert.
/// </summary>
public sealed class AlertHandler(
    IConsensus consensus, PlacementReader placement, ClusterOptions options, ILogger logger, AlertList alerts, FaultClock faults)
{
    /// <summary>Occurs for each alert about a member, also on a follower.</summary>
    public event Action<PeerId>? Alerted;

    /// <summary>Handles one alert. Repinning runs in the background.</summary>
    public void Handle(V1.Alert alert)
    {
        if (!PeerId.TryFromBytes(alert.Metric.Peer.Span, out var peer, out _) || !consensus.IsMember(peer))
            return;
        Alerted?.Invoke(peer);
        if (options.FollowerMode)
            return;

        // A draining peer withholds metrics on purpose.
        var isPing = alert.Metric.Name == "ping";
        if (!isPing && placement.FindJob(ClusterJobType.Drain, peer) is not null)
            return;
        ClusterLog.MetricAlert(logger, alert.Metric.Name, peer);
        alerts.Add(alert);
        if (!isPing)
            return;
        faults.OnAlert(peer);
        if (options.DisableRepinning)
            ClusterLog.RepinningDisabled(logger, peer);
    }
}
