namespace Cluster.Connector.Healing;

/// <summary>Limits how much all scrubs together read: to a fixed rate, or to a share of the time. Thread-safe.</summary>
/// <param name="bytesPerSecond">The fixed rate; 0 for a share of the time.</param>
/// <param name="timeProvider">Measures and delays.</param>
public sealed class ScrubThrottle(long bytesPerSecond, TimeProvider timeProvider)
{
    // A hard disk makes about 85 seeks a second, however small the blocks are. A rate of 20 MB a second allows 80 reads.
    private const int MinBytesPerRead = 250_000;

    // The requests for a small copy cost the IPFS daemon about as much as hashing this.
    private const int MinBytesPerCopy = 500_000;

    // With a quarter of its time, a hard disk still reads more than 10 TB in the default interval.
    private const double RoutineShare = 0.25;
    private const double UrgentShare = 0.7;

    // Timers are too coarse for the delay of a single read.
    private static readonly TimeSpan MaxBurst = TimeSpan.FromMilliseconds(50);

    /// <summary>A longer step has mostly waited for something other than the disk.</summary>
    private static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(3);

    private readonly long _createdAt = timeProvider.GetTimestamp();
    private readonly Account _routine = new();

    /// <summary>Urgent scrubs have a share of their own, so that they do not wait for the pauses of a routine one.</summary>
    private readonly Account _urgent = new();

    private TimeSpan Now => timeProvider.GetElapsedTime(_createdAt);

    /// <summary>Begins the scrub of one copy.</summary>
    public Scrub Begin(bool isUrgent) => new(this, isUrgent);

    /// <summary>Charges a step of a scrub, and waits until the next one may begin.</summary>
    private Task WaitAsync(bool isUrgent, long bytes, TimeSpan began, CancellationToken cancellationToken)
    {
        var now = Now;
        var step = now - began < MaxStep ? now - began : MaxStep;
        var until = bytesPerSecond > 0 ? _routine.Charge(now, TimeSpan.FromSeconds((double)bytes / bytesPerSecond))
            : isUrgent ? _urgent.Charge(now - step, step / UrgentShare)
            : _routine.Charge(now - step, step / RoutineShare);
        return until - now > MaxBurst ? Task.Delay(until - now, timeProvider, cancellationToken) : Task.CompletedTask;
    }

    /// <summary>The scrub of one copy. All time in which it does not wait here counts as that of the disk. Not thread-safe.</summary>
    public sealed class Scrub(ScrubThrottle throttle, bool isUrgent)
    {
        private TimeSpan _resumedAt = throttle.Now;
        private long _charged;

        /// <summary>Counts the read of a block, and waits until the next one may begin.</summary>
        public Task OnReadAsync(int bytes, CancellationToken cancellationToken) =>
            ChargeAsync(Math.Max(bytes, MinBytesPerRead), cancellationToken);

        /// <summary>Counts the rest of the work for the copy.</summary>
        public Task EndAsync(CancellationToken cancellationToken) =>
            ChargeAsync(Math.Max(0, MinBytesPerCopy - _charged), cancellationToken);

        private async Task ChargeAsync(long bytes, CancellationToken cancellationToken)
        {
            _charged += bytes;
            await throttle.WaitAsync(isUrgent, bytes, _resumedAt, cancellationToken);
            _resumedAt = throttle.Now;
        }
    }

    /// <summary>The time that scrubs have used up. Time that they have left unused is not saved.</summary>
    private sealed class Account
    {
        private readonly Lock _lock = new();
        private TimeSpan _busyUntil;

        /// <returns>The end of the used time.</returns>
        public TimeSpan Charge(TimeSpan from, TimeSpan cost)
        {
            lock (_lock)
                return _busyUntil = (_busyUntil > from ? _busyUntil : from) + cost;
        }
    }
}
