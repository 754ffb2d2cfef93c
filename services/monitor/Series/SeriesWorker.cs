using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Monitor.Series;

/// <summary>
/// Samples the figures of all peers, once they were ever read here: otherwise every peer and follower would poll every other one.
/// An empty file keeps that fact across restarts.
/// </summary>
public sealed class SeriesWorker(
    Func<CancellationToken, Task<GetFiguresResponse>> getFigures, string markerPath, TimeProvider timeProvider, ILogger logger)
    : BackgroundService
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
        await WaitForDemandAsync(stoppingToken);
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

    private async Task WaitForDemandAsync(CancellationToken cancellationToken)
    {
        if (File.Exists(markerPath))
        {
            // The other services need a moment to start.
            await await Task.WhenAny(_requested.Task, Task.Delay(SeriesStore.Interval, timeProvider, cancellationToken));
            return;
        }

        await _requested.Task.WaitAsync(cancellationToken);
        try
        {
            await File.WriteAllTextAsync(markerPath, "", cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            MonitorLog.SeriesNotResumable(logger, error.Message);
        }
    }
}
