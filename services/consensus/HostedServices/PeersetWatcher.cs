using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Libp2p;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.HostedServices;

/// <summary>
/// Checks every <c>peer_watch_interval</c> whether this peer is still a member, and stops it if it was removed. In CRDT mode, where metrics determine the
/// members, it always is one.
/// </summary>
public sealed class PeersetWatcher(
    PeerId self, IConsensus consensus, ClusterLeaver departure, TimeSpan interval, Readiness readiness, ServiceContext service, IHostApplicationLifetime lifetime,
    TimeProvider clock, ILogger logger) : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!consensus.HasExplicitPeerset)
            return;
        try
        {
            await readiness.WhenReady.WaitAsync(stoppingToken);
            while (true)
            {
                await LongDelay.ForAsync(interval, clock, stoppingToken);
                if ((await consensus.PeersAsync(stoppingToken)).Contains(self))
                    continue;
                ClusterLog.NoLongerInPeerset(logger);
                departure.MarkRemoved();
                service.ExitCode = ServiceContext.PeerLeftExitCode;
                lifetime.StopApplication();
                return;
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The peer stops.
        }
    }
}
