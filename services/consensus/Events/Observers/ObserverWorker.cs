namespace Cluster.Consensus.Events;

/// <summary>Runs the observers side by side, and repeats steps that fail.</summary>
internal sealed class ObserverWorker(
    IEnumerable<IEventObserver> observers, Readiness readiness, TimeProvider timeProvider, ILoggerFactory loggers) : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await readiness.WhenReady.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(observers.Select(observer => RunAsync(observer, stoppingToken)));
    }

    private async Task RunAsync(IEventObserver observer, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await observer.StepAsync(cancellationToken);
                await observer.WaitAsync(cancellationToken);
            }
            catch (Exception error)
            {
                if (!cancellationToken.IsCancellationRequested)
                    EventsLog.ObservationFailed(loggers.CreateLogger("cluster"), observer.Subject, error.Message);
                await Task.Delay(RetryDelay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
