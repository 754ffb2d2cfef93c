using Cluster.Contracts.Api.V1;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Consensus.Figures;

/// <summary>Derives totals, the rate and the time left from the work that was seen remaining. Not thread-safe.</summary>
internal sealed class ProgressEstimator
{
    private const double MaxSeconds = 10 * 365 * 86400.0;

    // The rate is that of the last one or two such intervals, so that a stall shows.
    private static readonly TimeSpan RateInterval = TimeSpan.FromMinutes(5);

    private Observation? _base;
    private Observation? _next;
    private long _totalPins;
    private long _totalBytes;

    public JobProgress Observe(DateTimeOffset time, long pins, long bytes, long blocked = 0)
    {
        var now = new Observation(time, pins - blocked, bytes);
        if (_base is null || _next is null || now.Pins > _base.Pins)
            _base = _next = now;
        else if (time - _next.Time >= RateInterval)
            (_base, _next) = (_next, now);
        (_totalPins, _totalBytes) = (Math.Max(_totalPins, pins), Math.Max(_totalBytes, bytes));
        var (left, done) = bytes > 0 && _base.Bytes > bytes ? (bytes, _base.Bytes - bytes) : (now.Pins, _base.Pins - now.Pins);
        var seconds = done > 0 ? Math.Ceiling((time - _base.Time).TotalSeconds * left / done) : 0;
        var rate = time > _base.Time ? Math.Max(0, _base.Bytes - bytes) / (time - _base.Time).TotalSeconds : 0;
        return new JobProgress
        {
            RemainingPins = pins,
            TotalPins = _totalPins,
            RemainingBytes = bytes,
            TotalBytes = _totalBytes,
            BlockedPins = blocked,
            BytesPerSecond = (long)rate,
            TimeLeft = seconds is > 0 and < MaxSeconds ? new Duration { Seconds = (long)seconds } : null,
        };
    }

    private sealed record Observation(DateTimeOffset Time, long Pins, long Bytes);
}
