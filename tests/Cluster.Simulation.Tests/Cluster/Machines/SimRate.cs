namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A link or a disk that carries so many bytes a second. Its transfers take turns of one second.</summary>
internal sealed class SimRate(Scheduler scheduler, long bytesPerSecond)
{
    private TimeSpan _busyUntil;

    /// <summary>Waits until some bytes have passed, and calls <paramref name="onProgress"/> after each turn.</summary>
    public async Task CarryAsync(long bytes, TimeProvider clock, Action? onProgress, CancellationToken cancellationToken)
    {
        for (; bytes > 0; bytes -= bytesPerSecond)
        {
            var turn = TimeSpan.FromSeconds(Math.Min(1, (double)bytes / bytesPerSecond));
            _busyUntil = (_busyUntil > scheduler.Now ? _busyUntil : scheduler.Now) + turn;
            await Task.Delay(_busyUntil - scheduler.Now, clock, cancellationToken);
            onProgress?.Invoke();
        }
    }

    public override string ToString() => $"{bytesPerSecond / 1000} kB/s";
}
