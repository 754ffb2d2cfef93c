using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Libp2p;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Alerts;

/// <summary>
/// Records alerts, and repins from a peer whose pings stopped. Every alert is handled, whatever happened to earlier ones; v1.1.6's handler ends with the
/// first alert while repinning is disabled. The metrics of a peer that was removed from the peerset end, too, but that is no reason for an alert.
/// </summary>
public sealed class AlertHandler(IConsensus consensus, AlertList alerts, JobRunner jobs, ClusterOptions settings, ILogger logger)
{
    /// <summary>Handles one alert. Repinning runs in the background.</summary>
    public void Handle(V1.Alert alert)
    {
        if (settings.FollowerMode || !PeerId.TryFromBytes(alert.Metric.Peer.Span, out var peer, out _) || !consensus.IsMember(peer))
            return;
        ClusterLog.MetricAlert(logger, alert.Metric.Name, peer);
        alerts.Add(alert);
        if (alert.Metric.Name != "ping")
            return;
        try
        {
            jobs.Start(new JobKey(JobKind.Failover, peer));
        }
        catch (Exception e)
        {
            ClusterLog.EvacuationFailed(logger, peer, e.Message);
        }
    }
}
