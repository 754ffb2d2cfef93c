using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>
/// The copies whose checks are due. Moved copies have their own lane, so that a slow confirmation delays no unpin. Not thread-safe.
/// </summary>
public sealed class CheckLane(bool isForMoves)
{
    // Further copies are found in the index by the next review.
    private const int MaxQueued = 200_000;

    private readonly Queue<Cid> _queue = new();
    private readonly HashSet<Cid> _queued = [];

    public bool IsForMoves => isForMoves;

    /// <summary>The number of copies that one check covers at most.</summary>
    public int BatchSize => isForMoves ? CopyLimits.MaxCids : 2048;

    /// <summary>The states of the rows that are checked again and again until they may go.</summary>
    public IReadOnlyList<TrackedPinState> States { get; } =
        isForMoves ? [TrackedPinState.Retained] : [TrackedPinState.UnpinQueued, TrackedPinState.Deferred];

    public int Count => _queue.Count;

    internal Signal Due { get; } = new();

    internal void Add(Cid cid)
    {
        if (_queue.Count < MaxQueued && _queued.Add(cid))
            _queue.Enqueue(cid);
    }

    internal List<Cid> TakeBatch()
    {
        List<Cid> batch = [];
        while (batch.Count < BatchSize && _queue.TryDequeue(out var cid))
            batch.Add(cid);
        _queued.ExceptWith(batch);
        if (_queue.Count == 0)
        {
            _queue.TrimExcess();
            _queued.TrimExcess();
        }

        return batch;
    }
}
