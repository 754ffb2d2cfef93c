using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Corrects the expiry of received metrics when the sender's clock differs from this machine's by minutes, and names it. Metrics carry the time at which they
/// expire by the clock of their sender: with a wrong one, all others would seem dead, and this peer would take over their pins. Thread-safe.
/// </summary>
/// <param name="pingLife">Lifetime of pings in this cluster: twice their interval.</param>
/// <param name="time">Clock.</param>
/// <param name="logger">Facility <c>monitor</c>.</param>
internal sealed class PeerClocks(TimeSpan pingLife, TimeProvider time, ILogger logger)
{
    /// <summary>Maximum number of untrusted peers, because identities cost nothing.</summary>
    private const int MaxPeers = 10_000;

    /// <summary>Smaller differences are usual and harmless.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    /// <summary>A peer may use a longer interval than this one, so a ping is believed for this much longer than its usual life.</summary>
    private static readonly TimeSpan MaxExtraLife = TimeSpan.FromMinutes(15);

    /// <summary>No message is as late as this, because connections time out and gossip forgets long before.</summary>
    private static readonly TimeSpan MaxMessageDelay = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, PeerClock> _peers = [];

    /// <summary>Whether the clock of a peer has a vote.</summary>
    public Func<PeerId, bool> IsTrusted { get; init; } = static _ => true;

    /// <summary>Returns a metric that has just arrived, with its expiry by this machine's clock.</summary>
    public Metric Correct(Metric metric)
    {
        lock (_lock)
            return CorrectLocked(metric);
    }

    /// <summary>
    /// Returns how far this machine's clock is ahead of the clocks of most trusted peers that send pings; zero within the tolerance. Of two different clocks either may be
    /// wrong: then the later one counts as ahead.
    /// </summary>
    public TimeSpan Lead()
    {
        var silent = GoTime.Now(time).UnixNanoseconds - (2 * Nanoseconds(pingLife));
        lock (_lock)
        {
            TimeSpan[] behind = [TimeSpan.Zero, .. _peers.Where(peer => peer.Value.Arrived > silent && IsTrusted(peer.Key)).Select(peer => peer.Value.Behind)];
            Array.Sort(behind);
            var median = behind[behind.Length / 2];
            return median > TimeSpan.Zero ? median : TimeSpan.Zero;
        }
    }

    /// <summary>Returns the peers that send pings and whose clocks differ by more than the tolerance.</summary>
    public IReadOnlyList<(PeerId Peer, TimeSpan Behind)> GetWrong()
    {
        var silent = GoTime.Now(time).UnixNanoseconds - (2 * Nanoseconds(pingLife));
        lock (_lock)
        {
            var wrong = _peers.Where(peer => peer.Value.Arrived > silent && peer.Value.IsWrong);
            return [.. wrong.Select(peer => (peer.Key, peer.Value.Behind))];
        }
    }

    private Metric CorrectLocked(Metric metric)
    {
        if (!_peers.TryGetValue(metric.Peer, out var clock))
        {
            if (metric.Name != "ping" || !metric.Valid || (_peers.Count >= MaxPeers && !IsTrusted(metric.Peer)))
                return metric;
            _peers.Add(metric.Peer, clock = new PeerClock());
        }

        var latestExpiry = long.MaxValue;
        if (metric.Name == "ping" && metric.Valid)
        {
            Compare(clock, metric.Expire);
            Report(metric.Peer, clock);

            // It takes three pings to see that a clock has jumped ahead. A peer that dies before then must not seem alive for that long.
            latestExpiry = clock.Arrived + Math.Max(Nanoseconds(pingLife), 2 * clock.Interval) + Nanoseconds(MaxExtraLife);
        }

        var expire = Math.Min(metric.Expire + Nanoseconds(clock.Behind), latestExpiry);
        return expire == metric.Expire ? metric : metric with { Expire = expire };
    }

    private static long Nanoseconds(TimeSpan span) => span.Ticks * 100;

    private static bool IsClose(long step, long other) => Math.Abs(step - other) <= Nanoseconds(TimeSpan.FromSeconds(2)) + (step / 10);

    private void Compare(PeerClock clock, long expire)
    {
        var now = GoTime.Now(time).UnixNanoseconds;
        var step = expire - clock.Expire;

        // The same ping may come again, for a newcomer.
        if (step != 0)
        {
            // Two equal steps, at the pace at which the pings arrive, show their interval, and so when this one was sent.
            var isSteady = step > 0 && IsClose(step, clock.Step) && IsClose(step, now - clock.Arrived);

            clock.Expire = expire;
            clock.Step = step;
            clock.Arrived = now;
            if (isSteady)
            {
                // A link that flaps can lose and delay the same number of pings each time. The ping then has no more than the known life.
                var hasLostPings = clock.Interval > 0 && step > clock.Interval * 3 / 2 && expire - now <= 2 * clock.Interval;

                // If the ping has the usual life left, the steps are gaps, as from a peer that crashes after each start.
                if (!hasLostPings)
                    clock.Interval = IsClose(Nanoseconds(pingLife), expire - now) ? Nanoseconds(pingLife / 2) : step;
                clock.Behind = GetLateness(clock);
                clock.IsMeasured = !hasLostPings;
            }
            else if (clock.Behind > TimeSpan.Zero)
            {
                // A clock is never further behind than its promptest ping is late. The others were delayed, or the clock has been set.
                clock.Behind = TimeSpan.FromTicks(Math.Clamp(GetLateness(clock).Ticks, 0, clock.Behind.Ticks));
            }
        }

        // The ping has expired on arrival. The peer must not seem dead if its clock is behind, but the ping may also just be late.
        if (expire + Nanoseconds(clock.Behind) <= now)
        {
            clock.Behind = TimeSpan.FromTicks((now - expire) / 100) + pingLife;
            clock.IsMeasured = false;
        }
    }

    /// <summary>Returns how long after its date the last ping has arrived; zero if it was valid and that is within the tolerance.</summary>
    private TimeSpan GetLateness(PeerClock clock)
    {
        var life = clock.Interval > 0 ? 2 * clock.Interval : Nanoseconds(pingLife);
        var lateness = TimeSpan.FromTicks((clock.Arrived + life - clock.Expire) / 100);
        return lateness.Duration() < Tolerance && clock.Expire > clock.Arrived ? TimeSpan.Zero : lateness;
    }

    private void Report(PeerId peer, PeerClock clock)
    {
        if (clock.Behind == TimeSpan.Zero)
        {
            (clock.WrongSince, clock.IsReported) = (null, false);
            return;
        }

        // This process may have been suspended for a while: then only what had waited for it seems to be late.
        clock.WrongSince ??= clock.Arrived;
        if (clock.IsReported || !clock.IsWrong || clock.Arrived - clock.WrongSince < Nanoseconds(pingLife))
            return;
        clock.IsReported = true;
        var (minutes, direction) = (Math.Round(clock.Behind.Duration().TotalMinutes, 1), clock.Behind > TimeSpan.Zero ? "behind" : "ahead of");
        PeeringLog.ClockDiffers(logger, peer, minutes, direction);
    }

    private sealed class PeerClock
    {
        /// <summary>Of the last ping.</summary>
        public long Expire { get; set; }

        /// <summary>Time of its arrival, by this machine's clock.</summary>
        public long Arrived { get; set; }

        /// <summary>Between the last two pings, in nanoseconds.</summary>
        public long Step { get; set; }

        /// <summary>The interval of the pings at the last steady step, in nanoseconds; 0 if there was none.</summary>
        public long Interval { get; set; }

        /// <summary>Delay of the clock relative to this machine's; zero within the tolerance.</summary>
        public TimeSpan Behind { get; set; }

        /// <summary>Whether <see cref="Behind"/> comes from pings that have arrived at their pace, which delayed ones do not.</summary>
        public bool IsMeasured { get; set; }

        /// <summary>Whether there is evidence against the clock. A late message is none.</summary>
        public bool IsWrong => Behind != TimeSpan.Zero && (IsMeasured || Behind > MaxMessageDelay);

        public long? WrongSince { get; set; }

        public bool IsReported { get; set; }
    }
}
