using System.Diagnostics.Metrics;
using System.Threading.Channels;
using Cluster.Storage;

namespace Cluster.Consensus.Census;

/// <summary>Keeps the gauge of pins by health. A scrape gets the last count and starts the next, so nothing is counted unread.</summary>
internal sealed partial class CensusMetricsWorker(ICopyCensus census, Readiness readiness, TimeProvider timeProvider, ILogger logger)
    : BackgroundService
{
    /// <summary>Ratio of the delay to the duration of a count, which is long beside peers that list all their pins.</summary>
    private const int DelayFactor = 20;

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(15);

    private readonly Channel<bool> _scraped =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private volatile Measurement<long>[] _measurements = [];

    internal IEnumerable<Measurement<long>> Observe()
    {
        _scraped.Writer.TryWrite(true);
        return _measurements;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var meter = new Meter("Cluster.Consensus");
        meter.CreateObservableGauge("ipfscluster_pins_by_health", Observe, description: "Number of pins by the state of their copies");
        await readiness.WhenReady.WaitAsync(stoppingToken);
        while (await _scraped.Reader.ReadAsync(stoppingToken))
        {
            var start = timeProvider.GetTimestamp();
            _measurements = await CountAsync(stoppingToken);
            await Task.Delay(MinDelay + (timeProvider.GetElapsedTime(start) * DelayFactor), timeProvider, stoppingToken);
        }
    }

    [LoggerMessage(EventId = 2700, Level = LogLevel.Warning, Message = "could not count the copies for the metrics: {Reason}")]
    private static partial void CountFailed(ILogger logger, string reason);

    private async Task<Measurement<long>[]> CountAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(MaxDuration, timeProvider);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var summary = await census.TakeAsync(new CensusQuery(), null, ended.Token);
            return
            [
                .. summary.Pins.Select(pins =>
                    new Measurement<long>(pins.Value, new KeyValuePair<string, object?>("state", pins.Key.ToString().ToLowerInvariant()))),
            ];
        }
        catch (Exception error) when (error is ClusterException or StorageException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            CountFailed(logger, error.Message);
            return [];
        }
    }
}
