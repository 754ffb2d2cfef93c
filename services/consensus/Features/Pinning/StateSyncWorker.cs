using Cluster.Consensus.Jobs;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Pinning;

/// <summary>Runs the job for expired pins every <c>state_sync_interval</c> after the peer is ready.</summary>
public sealed class StateSyncWorker(JobRunner jobs, ClusterOptions settings) : IWorker
{
    /// <inheritdoc/>
    public string Name => "pin-expiry";

    /// <inheritdoc/>
    public Pace FirstStep => Pace.After(settings.StateSyncInterval);

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        await jobs.RunAsync(new JobKey(JobKind.Expiry), cancellationToken);
        return Pace.After(settings.StateSyncInterval);
    }
}
