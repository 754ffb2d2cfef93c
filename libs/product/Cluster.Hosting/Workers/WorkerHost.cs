using System.Diagnostics.Metrics;
using Microsoft.Extensions.Hosting;

namespace Cluster.Hosting.Workers;

/// <summary>Runs the registered workers for the life of a service, and publishes the status of all workers as metrics.</summary>
/// <param name="runner">The service's runner.</param>
/// <param name="workers">The workers that <see cref="WorkerRegistration"/> has added.</param>
/// <param name="ready">Completes when the service is ready.</param>
public sealed class WorkerHost(WorkerRunner runner, IEnumerable<IWorker> workers, Task ready) : IHostedService, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Meter? _metrics;

    /// <summary>Completes when all registered workers have ended.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _metrics = WorkerMetrics.Publish(runner.GetStatuses);
        Completion = Task.WhenAll(workers.Select(worker => runner.RunRegisteredAsync(worker, ready, _stopping.Token)));
        return Task.CompletedTask;
    }

    /// <summary>Cancels the workers and waits for their last steps, but no longer than the token allows.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        await Completion.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Cancels the workers without waiting for them.</summary>
    public void Dispose()
    {
        // The source has no timer and no link, so it needs no disposal, and workers that are still ending can use its token.
        _metrics?.Dispose();
        _stopping.Cancel();
    }
}
