using Microsoft.Extensions.Time.Testing;

namespace Cluster.Testing;

/// <summary>A fake clock that tells which timers are set, so that a test advances it only once the tested code waits.</summary>
public sealed class RecordingTimeProvider() : FakeTimeProvider(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero))
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ITimer, (DateTimeOffset Due, TimeSpan Period)> _timers = [];
    private TaskCompletionSource _timerSet = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns the number of timers that first fire this long from now.</summary>
    public int TimersIn(TimeSpan time)
    {
        lock (_lock)
            return _timers.Values.Count(timer => timer.Due == GetUtcNow() + time);
    }

    /// <summary>Completes when a timer is set.</summary>
    public Task SleeperAsync()
    {
        lock (_lock)
        {
            return _timers.Values.Any(timer => timer.Due > GetUtcNow() || timer.Period > TimeSpan.Zero)
                ? Task.CompletedTask
                : _timerSet.Task.WaitAsync(TimeSpan.FromMinutes(1));
        }
    }

    /// <summary>Advances the clock by a step whenever a timer is set, until a task has completed.</summary>
    public async Task PassUntilAsync(Task task, TimeSpan step)
    {
        while (!task.IsCompleted)
        {
            var sleeper = SleeperAsync();
            if (await Task.WhenAny(task, sleeper) == sleeper)
                await sleeper;
            Advance(step);
        }
    }

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new RecordingTimer(this, base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        timer.Change(dueTime, period);
        return timer;
    }

    private void Record(ITimer timer, TimeSpan dueTime, TimeSpan period)
    {
        lock (_lock)
        {
            _timers.Remove(timer);
            if (dueTime == Timeout.InfiniteTimeSpan)
                return;
            _timers[timer] = (GetUtcNow() + dueTime, period);
            _timerSet.SetResult();
            _timerSet = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private sealed class RecordingTimer(RecordingTimeProvider owner, ITimer inner) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            // Set before it is recorded: a test advances the clock as soon as it sees the record.
            if (!inner.Change(dueTime, period))
                return false;
            owner.Record(this, dueTime, period);
            return true;
        }

        public void Dispose()
        {
            inner.Dispose();
            owner.Record(this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
