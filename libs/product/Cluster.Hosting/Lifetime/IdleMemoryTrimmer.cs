using Cluster.Hosting.Server;
using Microsoft.Extensions.Hosting;

namespace Cluster.Hosting.Lifetime;

/// <summary>
/// Returns unused memory to the system when the process is idle. After a burst (an import, a long listing) the garbage collector and the C library keep it,
/// although the five processes of a peer share one machine.
/// </summary>
public sealed class IdleMemoryTrimmer(TimeProvider clock) : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TrimSchedule.Interval, clock);
        var schedule = new TrimSchedule();
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                if (schedule.IsDue(GC.GetTotalAllocatedBytes(), GC.GetTotalMemory(false)))
                {
                    ConnectionMemoryPool.Shared.Trim();
                    ProcessMemory.Trim();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The process ends.
        }
    }
}
