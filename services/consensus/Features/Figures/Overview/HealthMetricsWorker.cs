using System.Diagnostics.Metrics;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Figures;

/// <summary>
/// Keeps the gauges of the overview, so that alerts see what <c>health</c> sees. A scrape gets the last overview and asks for the next,
/// so nothing is counted unread.
/// </summary>
internal sealed class HealthMetricsWorker : IWorker, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);

    private readonly Func<CancellationToken, Task<Overview>> _readAsync;
    private readonly Meter _meter = new("Cluster.Consensus");
    private readonly Signal _scraped = new();
    private volatile Overview? _overview;

    public HealthMetricsWorker(SharedOverview overview)
        : this(overview.GetAsync)
    {
    }

    internal HealthMetricsWorker(Func<CancellationToken, Task<Overview>> readAsync)
    {
        _readAsync = readAsync;
        _meter.CreateObservableGauge("ipfscluster_problems", ObserveProblems, description: "Number of problems that health reports");
        _meter.CreateObservableGauge("ipfscluster_pins_by_health", ObservePins, description: "Number of pins by the state of their copies");
        _meter.CreateObservableGauge(
            "ipfscluster_pins_by_rule_problem", ObserveRules, description: "Number of pins that do not meet their placement rule");
        _meter.CreateObservableGauge(
            "ipfscluster_pins_last_copy", ObserveLastCopies, description: "Number of pins down to one copy while peers are missing");
    }

    public string Name => "health-metrics";

    public Pace FirstStep => Pace.Idle;

    public TimeSpan RetryDelay => Pause;

    /// <summary>Returns a value for every kind and severity, so that a series exists before its first problem.</summary>
    public static IEnumerable<Measurement<long>> Measure(IReadOnlyCollection<Problem> problems) =>
        from type in Enum.GetValues<ProblemType>()
        where type != ProblemType.Unspecified
        from severity in (Verdict[])[Verdict.Warning, Verdict.Critical]
        let count = problems.Count(problem => problem.Type == type && problem.Severity == severity)
        where count > 0 || severity <= ProblemFinder.GetSeverity(type)
        select new Measurement<long>(count, new("type", FormatLabel(type)), new("level", FormatLabel(severity)));

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        Overview? overview = null;
        try
        {
            overview = await _readAsync(cancellationToken);
        }
        finally
        {
            // After a failure the gauges have no value rather than an old one.
            _overview = overview;
        }

        // A long count goes on in the background, and its result would be stale by the time of a rare scrape.
        return overview is { Pins: null, Follower: false } or { CountOutdated: true } ? Pace.After(Pause) : Pace.Idle.NotBefore(Pause);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _scraped.WaitAsync(cancellationToken);

    public void Dispose() => _meter.Dispose();

    internal IEnumerable<Measurement<long>> ObserveProblems()
    {
        _scraped.Set();
        return _overview is { } overview ? Measure(overview.Problems) : [];
    }

    internal IEnumerable<Measurement<long>> ObservePins() => _overview?.Pins is not { } pins ? [] :
    [
        MeasureState("healthy", pins.Healthy), MeasureState("misplaced", pins.Misplaced), MeasureState("degraded", pins.Degraded),
        MeasureState("unavailable", pins.Unavailable), MeasureState("pending", pins.Pending), MeasureState("unfetched", pins.Unfetched),
    ];

    internal IEnumerable<Measurement<long>> ObserveLastCopies() => _overview?.Pins is { } pins ? [new(pins.LastCopy)] : [];

    private static Measurement<long> MeasureState(string state, long pins) => new(pins, new KeyValuePair<string, object?>("state", state));

    private static string FormatLabel(Enum value) => System.Text.Json.JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    private IEnumerable<Measurement<long>> ObserveRules() =>
        _overview?.Pins is { } pins ? [MeasureState("breaking", pins.BreakingRule), MeasureState("limited", pins.LimitedByRule)] : [];
}
