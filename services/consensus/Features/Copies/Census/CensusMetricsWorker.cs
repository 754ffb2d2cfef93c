using System.Diagnostics.Metrics;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Census;

/// <summary>Keeps the gauge of pins by health. A scrape gets the last count and starts the next, so nothing is counted unread.</summary>
internal sealed class CensusMetricsWorker : IWorker, IDisposable
{
    /// <summary>Ratio of the delay to the duration of a count, which is long beside peers that list all their pins.</summary>
    private const int DelayFactor = 20;

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(15);

    private readonly ICopyCensus _census;
    private readonly TimeProvider _time;
    private readonly Meter _meter = new("Cluster.Consensus");
    private readonly Signal _scraped = new();
    private volatile CensusSummary? _summary;
    private TimeSpan _lastDuration;

    public CensusMetricsWorker(ICopyCensus census, TimeProvider time)
    {
        (_census, _time) = (census, time);
        _meter.CreateObservableGauge("ipfscluster_pins_by_health", Observe, description: "Number of pins by the state of their copies");
        _meter.CreateObservableGauge(
            "ipfscluster_pins_by_rule_problem", ObserveRules, description: "Number of pins that do not meet their placement rule");
    }

    public string Name => "census-metrics";

    public Pace FirstStep => Pace.Idle;

    public TimeSpan RetryDelay => Pause;

    private TimeSpan Pause => MinDelay + (_lastDuration * DelayFactor);

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(MaxDuration, _time, cancellationToken);
        var start = _time.GetTimestamp();
        CensusSummary? counted = null;
        try
        {
            counted = await _census.TakeAsync(new CensusQuery(), null, deadline.Token);
        }
        finally
        {
            // After a failure the gauge has no value rather than an old one.
            _summary = counted;
            _lastDuration = _time.GetElapsedTime(start);
        }

        return Pace.Idle.NotBefore(Pause);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _scraped.WaitAsync(cancellationToken);

    public void Dispose() => _meter.Dispose();

    internal IEnumerable<Measurement<long>> Observe()
    {
        _scraped.Set();
        return _summary?.Pins.Select(static pins => Measure(pins.Key.ToString(), pins.Value)) ?? [];
    }

    private IEnumerable<Measurement<long>> ObserveRules() =>
        _summary is { } summary ? [Measure("breaking", summary.BreakingRule), Measure("limited", summary.LimitedByRule)] : [];

    private static Measurement<long> Measure(string health, long pins) =>
        new(pins, new KeyValuePair<string, object?>("state", health.ToLowerInvariant()));
}
