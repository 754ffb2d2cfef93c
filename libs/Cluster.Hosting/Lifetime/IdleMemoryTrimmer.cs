using Cluster.Hosting.Server;
using Microsoft.Extensions.Hosting;

namespace Cluster.Hosting.Lifetime;

/// <summary>
/// Returns unused memory to the system when the process is idle. After a burst (an import, a long listing) the garbage collector and the C library keep it,
/// although the five processes of a peer share one machine.
/// </summary>
public sealed class IdleMemoryTrimmer(TimeProvider clock) : BackgroundService
{
    private static readonly TimeSpan interval = TimeSpan.FromSeconds(5);

    /// <summary>Allocated since the last time; less, or less than a quarter of the heap, is not worth the work.</summary>
    private const long MinAllocatedBytes = 1 << 20;

    /// <summary>Allocated within an interval by a process at rest.</summary>
    private const long IdleThreshold = 1 << 20;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(interval, clock);
        var trimmedAt = 0L;
        var before = 0L;
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                var allocated = GC.GetTotalAllocatedBytes();
                if (allocated - before < IdleThreshold && allocated - trimmedAt > Math.Max(MinAllocatedBytes, GC.GetTotalMemory(false) / 4))
                {
                    ConnectionMemoryPool.Shared.Trim();
                    ProcessMemory.Trim();
                    trimmedAt = allocated;
                }

                before = allocated;
            }
        }
        catch (OperationCanceledException)
        {
            // The process ends.
        }
    }
}
