namespace Cluster.Consensus.Census;

/// <summary>
/// Makes one count of all pins at a time. Callers that arrive while it runs share the next one, so that none gets a result that is older
/// than the question. Thread-safe.
/// </summary>
internal sealed class SharedCount(ICopyCensus census, CensusQuery query)
{
    private readonly Lock _lock = new();
    private Task<CensusSummary>? _running;
    private long _started;

    /// <summary>Returns the result of a count that began after this call.</summary>
    public async Task<CensusSummary> TakeAsync(CancellationToken cancellationToken)
    {
        var startedBefore = Interlocked.Read(ref _started);
        while (true)
        {
            var (count, number) = JoinOrStart(startedBefore, cancellationToken);
            await ((Task)count).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();

            // A count is cancelled with the caller that started it. One of the others then starts a new one.
            if (number > startedBefore && !count.IsCanceled)
                return await count;
        }
    }

    private (Task<CensusSummary> Count, long Number) JoinOrStart(long startedBefore, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var isUsable = _running is { IsCompleted: false } || (_running is { IsCanceled: false } && _started > startedBefore);
            if (!isUsable)
            {
                Interlocked.Increment(ref _started);
                _running = Task.Run(() => census.TakeAsync(query, null, cancellationToken), cancellationToken);
            }

            return (_running!, _started);
        }
    }
}
