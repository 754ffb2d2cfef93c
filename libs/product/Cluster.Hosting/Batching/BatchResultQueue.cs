namespace Cluster.Hosting.Batching;

/// <summary>
/// Results waiting to be sent. Those added while a message is being sent go out in the next one. Thread-safe.
/// </summary>
/// <remarks>The server bounds the number of final results with that of the calls it accepts. Interim ones are dropped when too many are waiting.</remarks>
/// <typeparam name="TResult">A result.</typeparam>
public sealed class BatchResultQueue<TResult>
{
    /// <summary>Number of waiting results from which on interim ones are dropped.</summary>
    private const int MaxResultsWithInterim = 4096;

    private readonly Lock _lock = new();
    private readonly WriterSignal _signal = new();
    private List<TResult> _results = [];
    private bool _completed;

    internal BatchResultQueue()
    {
    }

    /// <summary>Adds the final result of a call.</summary>
    public void Add(TResult result)
    {
        lock (_lock)
            _results.Add(result);
        _signal.Set();
    }

    /// <summary>Adds the final results of several calls.</summary>
    public void Add(IReadOnlyCollection<TResult> results)
    {
        ArgumentNullException.ThrowIfNull(results);
        lock (_lock)
            _results.AddRange(results);
        _signal.Set();
    }

    /// <summary>Adds an interim result, unless the client reads too slowly: the next one replaces it anyway.</summary>
    internal void AddInterim(TResult result)
    {
        lock (_lock)
        {
            if (!_completed && _results.Count < MaxResultsWithInterim)
                Add(result);
        }
    }

    /// <summary>Marks the end: all calls have their final result.</summary>
    internal void Complete()
    {
        lock (_lock)
        {
            _completed = true;
            _signal.Set();
        }
    }

    /// <summary>Waits for results and removes them.</summary>
    /// <param name="empty">An empty list, which takes new results from now on.</param>
    /// <returns>Null if the queue is complete and empty.</returns>
    internal async ValueTask<List<TResult>?> TakeAsync(List<TResult> empty)
    {
        while (true)
        {
            await _signal.WaitAsync(CancellationToken.None);
            lock (_lock)
            {
                if (_results.Count == 0 && _completed)
                    return null;
                if (_results.Count == 0)
                    continue;

                // The signal of Complete() is still needed for the end.
                if (_completed)
                    _signal.Set();
                var results = _results;
                _results = empty;
                return results;
            }
        }
    }
}
