namespace Cluster.Connector.Writing;

/// <summary>Completes the interrupted groups before the connector serves.</summary>
internal sealed class RecoveryHostedService(BlockFiles files, ILogger logger) : IHostedLifecycleService
{
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (await files.RecoverAsync() is > 0 and var count)
                WritingLog.Recovered(logger, count);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A peer with a full or read-only disk must still start.
            WritingLog.NotRecovered(logger, error.Message);
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
