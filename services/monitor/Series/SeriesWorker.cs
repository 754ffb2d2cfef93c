using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Monitor.Series;

/// <summary>Samples the figures of all peers. It starts at the first read: otherwise every peer would poll every other one.</summary>
public sealed class SeriesWorker(
    Func<CancellationToken, Task<GetFiguresResponse>> getFigures, TimeProvider timeProvider, ILogger logger) : BackgroundService
{
    private readonly TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<SeriesStore> _sampled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _started;
    private long _last;

    /// <summary>Returns series. The first call waits for the first sample.</summary>
    public async Task<ReadSeriesResponse> ReadAsync(ReadSeriesRequest request, CancellationToken cancellationToken)
    {
        _requested.TrySetResult();
        var store = await _sampled.Task.WaitAsync(cancellationToken);
        var last = Volatile.Read(ref _last);
        return store.Read(request, last, timeProvider.GetUtcNow() - timeProvider.GetElapsedTime(_started) + (SeriesStore.Interval * last));
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await _requested.Task.WaitAsync(stoppingToken);
        var store = new SeriesStore();
        _started = timeProvider.GetTimestamp();
        using var timer = new PeriodicTimer(SeriesStore.Interval, timeProvider);
        do
        {
            var number = (long)Math.Round(timeProvider.GetElapsedTime(_started) / SeriesStore.Interval);
            try
            {
                store.Add(number, await getFigures(stoppingToken));
            }
            catch (RpcException error)
            {
                stoppingToken.ThrowIfCancellationRequested();
                MonitorLog.NotAnswered(logger, "consensus", error.Status.Detail);
            }

            Volatile.Write(ref _last, number);
            _sampled.TrySetResult(store);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
