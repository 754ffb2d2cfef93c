namespace Libp2p.Simulation;

/// <summary>A clock that moves only when it is advanced. Timers fire in order of their due times, on the thread that advances it.</summary>
public sealed class VirtualTime : TimeProvider
{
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

    /// <summary>Advances the clock in steps, and waits before and after each until pending work has completed.</summary>
    /// <param name="span">Time to advance.</param>
    /// <param name="step">Length of a step; timers due in one step count as simultaneous.</param>
    public async Task AdvanceAsync(TimeSpan span, TimeSpan step)
    {
        await SettleAsync();
        for (var passed = TimeSpan.Zero; passed < span; passed += step)
        {
            Advance(step < span - passed ? step : span - passed);
            await SettleAsync();
        }
    }

    /// <summary>
    /// Waits until this process has nothing left to compute, so that the clock can move without overtaking that work. A thread that waits
    /// for a core counts as working, so a busy machine only makes this slower. It waits for all threads, also those of tests that run in
    /// parallel, but gives up when the process has used ten seconds of processor time without a rest.
    /// </summary>
    public static Task SettleAsync() => IdleProcess.WaitAsync();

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
