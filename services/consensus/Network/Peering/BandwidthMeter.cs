using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>Traffic by protocol: totals, and rates as moving averages over about a second, as in v1.1.6.</summary>
public sealed class BandwidthMeter : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Below this a rate is noise of the average's tail.</summary>
    private const double MinRate = 0.01;

    private readonly Func<IReadOnlyList<ProtocolTraffic>> _traffic;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, TrafficRates> _flows = [];
    private long _last;

    /// <param name="traffic">The totals of this moment.</param>
    /// <param name="time">Clock.</param>
    public BandwidthMeter(Func<IReadOnlyList<ProtocolTraffic>> traffic, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        _traffic = traffic;
        _time = time;
        _last = time.GetTimestamp();
        _timer = AlignedTimeProvider.From(time).CreateTimer(_ => Measure(), null, Interval, Interval);
    }

    /// <summary>Totals and rates of this moment, of protocols that carried anything.</summary>
    public IReadOnlyList<ProtocolBandwidth> Current()
    {
        lock (_lock)
        {
            return
            [
                .. _traffic().Where(t => t.Protocol.Length > 0 && t.Received + t.Sent > 0).Select(t =>
                {
                    var flow = _flows.GetValueOrDefault(t.Protocol);
                    return new ProtocolBandwidth(t.Protocol, t.Received, t.Sent, flow?.In.Rate ?? 0, flow?.Out.Rate ?? 0);
                }),
            ];
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void Measure()
    {
        lock (_lock)
        {
            var now = _time.GetTimestamp();
            var seconds = _time.GetElapsedTime(_last, now).TotalSeconds;
            if (seconds <= 0)
                return;
            _last = now;
            foreach (var traffic in _traffic())
            {
                if (!_flows.TryGetValue(traffic.Protocol, out var flow))
                    _flows.Add(traffic.Protocol, flow = new TrafficRates());
                flow.In.Advance(traffic.Received, seconds);
                flow.Out.Advance(traffic.Sent, seconds);
            }
        }
    }

    private sealed class TrafficRates
    {
        public MovingAverage In { get; } = new();

        public MovingAverage Out { get; } = new();
    }

    private sealed class MovingAverage
    {
        private long _total;

        public double Rate { get; private set; }

        public void Advance(long total, double seconds)
        {
            var rate = (total - _total) / seconds;
            _total = total;
            Rate += (1 - Math.Exp(-seconds)) * (rate - Rate);
            if (Rate < MinRate)
                Rate = 0;
        }
    }
}

/// <summary>Traffic of one protocol.</summary>
/// <param name="Protocol">Its name.</param>
/// <param name="Received">Bytes since the start.</param>
/// <param name="Sent">Bytes since the start.</param>
/// <param name="ReceiveRate">Bytes per second.</param>
/// <param name="SendRate">Bytes per second.</param>
public readonly record struct ProtocolBandwidth(string Protocol, long Received, long Sent, double ReceiveRate, double SendRate);
