using Cluster.Pinset;
using Cluster.Storage;

namespace Cluster.Consensus.Undo;

/// <summary>Frees the space of removed records that are no longer listed.</summary>
internal sealed class HistoryTrimWorker(PinStore state, TimeProvider timeProvider, ILogger logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, timeProvider);
        await using var stop = stoppingToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                state.History.Trim(stoppingToken);
            }
            catch (StorageException error)
            {
                UndoLog.TrimFailed(logger, error.Message);
            }
        }
    }
}
