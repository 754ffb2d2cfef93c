using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker;

public sealed partial class PinTracker
{
    /// <summary>Returns a page of the items in their grace, the oldest first.</summary>
    /// <remarks>A tracker that is still catching up returns none. It unpins nothing, so a grace would be lost without any gain.</remarks>
    internal IReadOnlyList<TrackedPin> GetOldestInGrace(TrackedPin? after, int limit)
    {
        IReadOnlyList<TrackedPin> page = [];
        ApplyInput(_ => page = _core.UnpinsHeld ? [] : _index.GetOldestInGrace(after, limit));
        return page;
    }

    /// <inheritdoc cref="OperationTracker.CanReclaim"/>
    internal bool CanReclaim(Cid cid)
    {
        lock (_lock)
            return !_disposed && _core.CanReclaim(cid);
    }

    /// <summary>Ends the graces of items for their space, and returns how many had one.</summary>
    internal int Reclaim(IReadOnlyCollection<Cid> cids)
    {
        var ended = 0;
        ApplyInput(now => ended = cids.Count(cid => _core.Reclaim(cid, now)));
        return ended;
    }

    /// <summary>Returns the size that an item is taken to have if it cannot be measured: an equal share of the repository.</summary>
    internal long EstimateSize(long repoSize)
    {
        lock (_lock)
            return Math.Max(1, repoSize / Math.Max(1, _index.Total));
    }
}
