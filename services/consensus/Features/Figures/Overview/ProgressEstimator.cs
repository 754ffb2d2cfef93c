using Cluster.Contracts.Api.V1;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Consensus.Figures;

/// <summary>Derives totals, the rate and the time left from the work that was seen remaining. Not thread-safe.</summary>
internal sealed class ProgressEstimator
{
    private const double MaxSeconds = 10 * 365 * 86400.0;

    /// <summary>Work has stalled when it stands still for this many of its steps, so that slow work is not taken for stalled.</summary>
    private const int StallFactor = 3;

    // The rate is that of the last one or two such intervals.
    private static readonly TimeSpan RateInterval = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan MinStall = TimeSpan.FromSeconds(15);

    private Observation? _base;
    private Observation? _next;

    /// <summary>The first observation that had the present figures.</summary>
    private Observation? _changed;

    /// <summary>The time between the last two changes of the figures.</summary>
    private TimeSpan _step;
    private long _blocked;
    private long _totalPins;
    private long _totalBytes;

    public JobProgress Observe(DateTimeOffset time, long pins, long bytes, long blocked = 0)
    {
        var now = new Observation(time, pins - blocked, bytes);
        if (_changed is null || _changed.Pins != now.Pins || _changed.Bytes != now.Bytes)
        {
            _step = time - (_changed?.Time ?? time);
            _changed = now;
        }

        // A pin that gets blocked leaves the work without having been done.
        if (_base is null || _next is null || now.Pins > _base.Pins || blocked > _blocked)
            _base = _next = now;
        else if (time - _next.Time >= RateInterval)
            (_base, _next) = (_next, now);
        _blocked = blocked;
        _totalPins = Math.Max(_totalPins, pins);
        _totalBytes = Math.Max(_totalBytes, bytes);
        var idle = time - _changed.Time;
        var isStalled = now.Pins > 0 && idle >= MinStall && idle >= _step * StallFactor;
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
            BytesPerSecond = isStalled ? 0 : (long)rate,
            TimeLeft = !isStalled && seconds is > 0 and < MaxSeconds ? new Duration { Seconds = (long)seconds } : null,
            StallTime = isStalled ? _changed.Time.ToTimestamp() : null,
        };
    }

    private sealed record Observation(DateTimeOffset Time, long Pins, long Bytes);
}
