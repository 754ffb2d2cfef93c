namespace Cluster.Hosting.Workers;

/// <summary>Tells one consumer that work is due. Signals that arrive while it works count as one. Thread-safe.</summary>
public sealed class Signal
{
    private TaskCompletionSource _source = CreateSource();

    /// <summary>A task that completes when the signal is set. Awaiting it leaves the signal set.</summary>
    public Task WhenSet => Volatile.Read(ref _source).Task;

    /// <summary>Sets the signal. Publish the work first.</summary>
    public void Set()
    {
        // Setting a signal that is set already writes nothing. Without the barrier, the processor could read the signal before the caller's
        // work is visible, while a worker resets it, finds no work and goes to sleep.
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _source).TrySetResult();
    }

    /// <summary>Forgets earlier signals. Call it before looking for work.</summary>
    public void Reset() => TryReset();

    /// <summary>Forgets earlier signals as <see cref="Reset"/> does, and returns whether there were any.</summary>
    public bool TryReset()
    {
        var source = Volatile.Read(ref _source);
        if (!source.Task.IsCompleted)
            return false;
        Interlocked.CompareExchange(ref _source, CreateSource(), source);
        return true;
    }

    /// <summary>Waits until the signal is set, and resets it.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        await WhenSet.WaitAsync(cancellationToken);
        Reset();
    }

    /// <summary>Waits until the signal is set or another task completes, and resets the signal.</summary>
    public async Task WaitAsync(Task other, CancellationToken cancellationToken)
    {
        // A WhenAny that is merely abandoned would leave its continuation on both tasks, so cancellation is one of its tasks.
        var cancelled = CreateSource();
        await using var registration = cancellationToken.Register(cancelled.SetResult);
        await Task.WhenAny(WhenSet, other, cancelled.Task);
        cancellationToken.ThrowIfCancellationRequested();
        Reset();
    }

    private static TaskCompletionSource CreateSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
