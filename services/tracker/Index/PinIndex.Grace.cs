using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    /// <summary>Returns the items in their grace whose grace ends first.</summary>
    public IReadOnlyList<TrackedPin> GetOldestInGrace(int limit)
    {
        var wanted = Math.Min(limit, Count(TrackedPinState.InGrace));
        if (wanted == 0 || _nextRetry is not { } first)
            return [];
        Commit();

        // The end of a grace is stored among the retries of failed operations.
        var start = IndexKeys.Retry(stackalloc byte[IndexKeys.RetryHead], first, default);
        using var cursor = _database.CreateCursor(CursorRange.FromRange(start, KeyRange.EndOfPrefix(IndexKeys.Retries)));
        var oldest = new List<TrackedPin>();
        while (oldest.Count < wanted && cursor.MoveNext())
        {
            if (TryGetCommitted(Cid.FromBytes(cursor.Key[IndexKeys.RetryHead..]), out var pin) && pin.State == TrackedPinState.InGrace)
                oldest.Add(pin);
        }

        return oldest;
    }
}
