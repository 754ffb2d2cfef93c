namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The clock of one simulated process. Its time of day can be wrong, and its timers stop when the process is killed.</summary>
internal sealed class SimClock(Scheduler scheduler, Func<TimeSpan> getError, CancellationToken killed) : TimeProvider
{
    /// <summary>The true time at which every run starts.</summary>
    public static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override long GetTimestamp() => scheduler.Now.Ticks;

    public override DateTimeOffset GetUtcNow() => Start + scheduler.Now + getError();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SimTimer(scheduler, () => callback(state), killed);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class SimTimer(Scheduler scheduler, Action callback, CancellationToken killed) : ITimer
    {
        // An event cannot be taken back, so it checks that the timer has not changed since.
        private int _version;

        // Most timers are deadlines that never pass. Their events must not keep the finished calls from the garbage collector.
        private Action? _callback = callback;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;

            // Time stays on whole milliseconds. Task.Delay drops a rest below that, which only a real clock gets past by itself.
            if (_callback is not null && dueTime != Timeout.InfiniteTimeSpan)
                scheduler.Schedule(TimeSpan.FromMilliseconds(Math.Ceiling(dueTime.TotalMilliseconds)), () => Fire(version, period));
            return _callback is not null;
        }

        public void Dispose() => _callback = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(int version, TimeSpan period)
        {
            if (_callback is not { } elapsed || version != _version || killed.IsCancellationRequested)
                return;
            if (period > TimeSpan.Zero)
                Change(period, period);
            elapsed();
        }
    }
}
