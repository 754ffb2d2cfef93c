using Cluster.Hosting.Server;
using Microsoft.Extensions.Hosting;

namespace Cluster.Hosting.Lifetime;

/// <summary>
/// Returns unused memory to the system when the process is idle. After a burst (an import, a long listing) the garbage collector and the C library keep it,
/// although the five processes of a peer share one machine.
/// </summary>
public sealed class IdleMemoryTrimmer : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var schedule = new TrimSchedule();
        try
        {
            await Task.Delay(TrimSchedule.Interval, stoppingToken);
            await PeriodicThread.RunAsync(TrimIfDue, TrimSchedule.Interval, stoppingToken);
        }
        catch (OperationCanceledException)
        {
            // The process ends.
        }

        void TrimIfDue()
        {
            if (schedule.IsDue(GC.GetTotalAllocatedBytes(), GC.GetTotalMemory(false)))
            {
                ConnectionMemoryPool.Shared.Trim();
                ProcessMemory.Trim();
            }
        }
    }
}
