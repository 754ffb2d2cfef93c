using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The part of the requests that is kept in memory: their totals, and a signal for pins to review. Thread-safe.</summary>
public sealed class RequestState(PinStore store)
{
    private readonly Lock _lock = new();
    private RequestTotals _requests;
    private TaskCompletionSource _reviewDue = new(TaskCreationOptions.RunContinuationsAsynchronously);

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
    /// Completes when there is a pin that does not fit its requests (<see cref="RequestReader.ListToReview"/>): changes of other peers
    /// can leave one.
    /// </summary>
    public Task WaitForReviewsAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _reviewDue.Task.WaitAsync(cancellationToken);
    }

    internal void Publish(RequestTotals totals, bool isReviewDue)
    {
        lock (_lock)
        {
            _requests = totals;
            if (isReviewDue)
                _reviewDue.TrySetResult();
        }
    }

    /// <summary>Starts to wait again; completes immediately if a request still needs a review.</summary>
    public void ResetReviewSignal()
    {
        lock (_lock)
        {
            if (_reviewDue.Task.IsCompleted)
                _reviewDue = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        // A commit from here on completes the new one.
        using var snapshot = store.CreateSnapshot();
        if (snapshot.Requests.ListToReview(1).Count == 0)
            return;
        lock (_lock)
            _reviewDue.TrySetResult();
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
        Publish(snapshot.Requests.Totals, snapshot.Requests.ListToReview(1).Count > 0);
    }
}
