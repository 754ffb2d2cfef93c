using Cluster.Consensus.Jobs;

namespace Cluster.Consensus.Lifetime;

/// <summary>Stops all long jobs before the pinset is closed. They stay stored and continue after the next start.</summary>
internal sealed class JobShutdown(JobRunner jobs) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => jobs.DisposeAsync().AsTask();
}
