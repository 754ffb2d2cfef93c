namespace Cluster.Consensus.Replication;

/// <summary>Operations that wait for the next write, which takes as many as it may. Not thread-safe.</summary>
/// <param name="options">Limit of the operations that wait.</param>
/// <param name="maxBatchItems">Maximum number of operations in a write. A single request is not divided.</param>
internal sealed class CommitQueue(CommitQueueOptions options, int maxBatchItems = CommitQueue.DefaultMaxBatchItems)
{
    /// <summary>Operations that one write has at most.</summary>
    internal const int DefaultMaxBatchItems = 4096;

    private readonly Queue<CommitRequest> _requests = new();
    private int _operations;

    /// <summary>Number of requests that wait.</summary>
    internal int Count => _requests.Count;

    /// <summary>Adds a request.</summary>
    /// <exception cref="ClusterException">Too many operations wait.</exception>
    internal void Enqueue(CommitRequest request)
    {
        if (_operations + request.Operations.Count > options.Operations && _operations > 0)
            throw new ClusterException(ClusterErrorKind.ResourceExhausted, options.Refusal);
        _requests.Enqueue(request);
        _operations += request.Operations.Count;
    }

    /// <summary>Moves the requests of the next write to an empty list. Returns whether the write is as large as it may be.</summary>
    internal bool Dequeue(List<CommitRequest> batch)
    {
        var operations = 0;
        while (_requests.TryPeek(out var request) && (batch.Count == 0 || operations + request.Operations.Count <= maxBatchItems))
        {
            operations += request.Operations.Count;
            batch.Add(_requests.Dequeue());
        }

        _operations -= operations;
        return _requests.Count > 0 || operations >= maxBatchItems;
    }
}
