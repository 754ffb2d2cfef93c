using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The part of the requests that is kept in memory: their totals, and a signal for unsettled pins. Thread-safe.</summary>
public sealed class RequestState(PinStore store)
{
    private readonly Lock _lock = new();
    private RequestTotals _requests;
    private TaskCompletionSource _unsettled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Numbers of the requests now.</summary>
    public RequestTotals Totals
    {
        get
        {
            lock (_lock)
                return _requests;
        }
    }

    /// <summary>Returns the present tally of a content. Without any request in the pinset it reads nothing.</summary>
    public RequestTally GetTally(Cid content) =>
        Totals.Requests == 0 ? RequestTally.Empty : RequestTally.Read(store.Database, store.Totals.Generation, content.Bytes);

    /// <summary>
    /// Completes when there is a pin that does not fit its requests (<see cref="RequestReader.Unsettled"/>): changes of other peers
    /// can leave one.
    /// </summary>
    public Task WaitForUnsettledAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _unsettled.Task.WaitAsync(cancellationToken);
    }

    internal void Publish(RequestTotals totals, bool unsettled)
    {
        lock (_lock)
        {
            _requests = totals;
            if (unsettled)
                _unsettled.TrySetResult();
        }
    }

    /// <summary>Starts to wait again; completes immediately if a request is still unsettled.</summary>
    public void ResetUnsettled()
    {
        lock (_lock)
        {
            if (_unsettled.Task.IsCompleted)
                _unsettled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        // A commit from here on completes the new one.
        using var snapshot = store.CreateSnapshot();
        if (snapshot.Requests.Unsettled(1).Count == 0)
            return;
        lock (_lock)
            _unsettled.TrySetResult();
    }

    /// <summary>Reads the requests on disk, before the first write.</summary>
    internal void Load()
    {
        var (database, generation) = (store.Database, store.Totals.Generation);
        if (!database.IsReadOnly && RequestTotals.IsFromOlderVersion(database, generation))
            RequestIndexBuilder.Build(database, generation);
        store.Lists.Load();
        store.Owners.Signal();
        using var snapshot = store.CreateSnapshot();
        Publish(snapshot.Requests.Totals, snapshot.Requests.Unsettled(1).Count > 0);
    }
}
