namespace Cluster.Consensus.RaftReplication;

/// <summary>An index of the log that others wait for. Thread-safe.</summary>
internal sealed class IndexSignal
{
    private readonly Lock _lock = new();
    private readonly List<Waiter> _waiters = [];
    private long _value;
    private Exception? _error;

    /// <summary>The present index.</summary>
    internal long Value => Volatile.Read(ref _value);

    /// <summary>Sets the index, also back when entries were replaced.</summary>
    internal void Set(long value)
    {
        lock (_lock)
        {
            Volatile.Write(ref _value, value);
            for (var i = _waiters.Count - 1; i >= 0; i--)
            {
                if (_waiters[i].Index > value)
                    continue;
                _waiters[i].Completion.SetResult();
                _waiters.RemoveAt(i);
            }
        }
    }

    /// <summary>Ends all waits, also later ones.</summary>
    internal void Fail(Exception error)
    {
        lock (_lock)
        {
            _error = error;
            foreach (var waiter in _waiters)
                waiter.Completion.SetException(error);
            _waiters.Clear();
        }
    }

    /// <summary>Completes when the index is at least the given one.</summary>
    internal async ValueTask WaitAsync(long index, CancellationToken cancellationToken)
    {
        Waiter waiter;
        lock (_lock)
        {
            if (_error is not null)
                throw _error;
            if (index <= _value)
                return;
            waiter = new Waiter(index, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _waiters.Add(waiter);
        }

        try
        {
            await waiter.Completion.Task.WaitAsync(cancellationToken);
        }
        finally
        {
            if (!waiter.Completion.Task.IsCompleted)
            {
                lock (_lock)
                    _waiters.Remove(waiter);
            }
        }
    }

    private sealed record Waiter(long Index, TaskCompletionSource Completion);
}
