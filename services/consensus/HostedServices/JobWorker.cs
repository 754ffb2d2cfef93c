using Cluster.Consensus.Placement;

namespace Cluster.Consensus.HostedServices;

/// <summary>Resumes the jobs that a restart interrupted, and stops all jobs before the pinset is closed.</summary>
public sealed class JobWorker(JobRunner jobs, Readiness readiness, TimeProvider timeProvider) : BackgroundService
{
    /// <summary>Time for the metrics of the other peers to arrive. Without them every holder would look dead.</summary>
    public static readonly TimeSpan ResumeDelay = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await jobs.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await readiness.WhenReady.WaitAsync(stoppingToken);
            await Task.Delay(ResumeDelay, timeProvider, stoppingToken);
            jobs.Resume();
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The peer stops.
        }
    }
}
