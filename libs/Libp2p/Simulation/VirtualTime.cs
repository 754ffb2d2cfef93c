namespace Libp2p.Simulation;

/// <summary>A clock that moves only when it is advanced. Timers fire in order of their due times, on the thread that advances it.</summary>
public sealed class VirtualTime : TimeProvider
{
    // Maximum real time for pending work to complete before the clock moves on.
    private static readonly TimeSpan SettleLimit = TimeSpan.FromMilliseconds(200);

    // Time without any work done that counts as rest: longer than one handshake computes.
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly PriorityQueue<(VirtualTimer Timer, long Version), (long Due, long Order)> _queue = new();
    private readonly DateTimeOffset _start;
    private long _now;
    private long _order;

    /// <summary>A clock that begins at the given time.</summary>
    public VirtualTime(DateTimeOffset? start = null) => _start = start ?? new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override long GetTimestamp() => Volatile.Read(ref _now);

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => _start + TimeSpan.FromTicks(GetTimestamp());

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Advances the clock and fires the due timers.</summary>
    public void Advance(TimeSpan span)
    {
        long end = GetTimestamp() + span.Ticks;
        while (Fire(end))
        {
        }
        Volatile.Write(ref _now, end);
    }

    /// <summary>Advances the clock in steps and waits after each until pending work has completed.</summary>
    /// <param name="span">Time to advance.</param>
    /// <param name="step">Length of a step; timers due in one step count as simultaneous.</param>
    public async Task AdvanceAsync(TimeSpan span, TimeSpan step)
    {
        for (var passed = TimeSpan.Zero; passed < span; passed += step)
        {
            Advance(step < span - passed ? step : span - passed);
            await SettleAsync();
        }
    }

    /// <summary>
    /// Waits until the thread pool seems idle, for a limited time. On a busy machine it can return while work is still running, so a test
    /// that must not overtake that work calls <see cref="Advance"/> and awaits its own signals.
    /// </summary>
    public static async Task SettleAsync()
    {
        long began = System.GetTimestamp(), quietSince = began, completed = -1;
        while (System.GetElapsedTime(began) < SettleLimit)
        {
            await Task.Yield();
            // The yield above completes one item itself.
            long seen = ThreadPool.CompletedWorkItemCount;
            if (ThreadPool.PendingWorkItemCount > 0 || seen > completed + 1) quietSince = System.GetTimestamp();
            else if (System.GetElapsedTime(quietSince) > QuietTime) return;
            completed = seen;
            Thread.SpinWait(200);
        }
    }

    private bool Fire(long end)
    {
        VirtualTimer timer;
        lock (_gate)
        {
            while (true)
            {
                if (!_queue.TryPeek(out var entry, out var priority) || priority.Due > end) return false;
                _queue.Dequeue();
                if (entry.Timer.Version != entry.Version) continue;
                Volatile.Write(ref _now, Math.Max(_now, priority.Due));
                timer = entry.Timer;
                break;
            }
        }
        timer.Fire();
        return true;
    }

    private void Schedule(VirtualTimer timer, TimeSpan dueTime)
    {
        if (dueTime < TimeSpan.Zero) return;
        _queue.Enqueue((timer, timer.Version), (_now + dueTime.Ticks, _order++));
    }

    private sealed class VirtualTimer(VirtualTime time, TimerCallback callback, object? state) : ITimer
    {
        private TimeSpan _period = Timeout.InfiniteTimeSpan;

        public long Version { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (time._gate)
            {
                Version++;
                _period = period;
                time.Schedule(this, dueTime);
                return true;
            }
        }

        public void Fire()
        {
            lock (time._gate)
            {
                Version++;
                if (_period > TimeSpan.Zero) time.Schedule(this, _period);
            }
            callback(state);
        }

        public void Dispose()
        {
            lock (time._gate)
            {
                Version++;
                _period = Timeout.InfiniteTimeSpan;
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
