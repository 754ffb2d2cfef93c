using Cluster.Consensus.Jobs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Pinning;

/// <summary>Runs the job for expired pins every <c>state_sync_interval</c> after the peer is ready.</summary>
public sealed class StateSyncWorker(
    JobRunner jobs, Readiness readiness, ClusterOptions settings, TimeProvider clock, ILogger logger)
    : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await readiness.WhenReady.WaitAsync(stoppingToken);
            while (true)
            {
                await LongDelay.ForAsync(settings.StateSyncInterval, clock, stoppingToken);
                try
                {
                    await jobs.RunAsync(new JobKey(JobKind.Expiry), stoppingToken);
                }
                catch (Exception e) when (!stoppingToken.IsCancellationRequested)
                {
                    ClusterLog.StateSyncFailed(logger, e.Message);
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The peer stops.
        }
    }
}
