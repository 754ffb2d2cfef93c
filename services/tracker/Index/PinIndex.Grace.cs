using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    /// <summary>Returns the next items in their grace, in the order in which their graces end.</summary>
    /// <param name="after">The last item of the previous page, or null.</param>
    /// <param name="limit">The size of the page.</param>
    public IReadOnlyList<TrackedPin> GetOldestInGrace(TrackedPin? after, int limit)
    {
        var wanted = Math.Min(limit, Count(TrackedPinState.InGrace));
        if (wanted == 0 || (after?.RetryAt ?? _nextRetry) is not { } first)
            return [];
        Commit();

        // The end of a grace is stored among the retries of failed operations.
        var last = after?.Cid ?? default;
        var start = IndexKeys.Retry(new byte[IndexKeys.RetryHead + last.Bytes.Length], first, last);
        using var cursor = _database.CreateCursor(CursorRange.FromRange(start, KeyRange.EndOfPrefix(IndexKeys.Retries)));
        var oldest = new List<TrackedPin>();
        while (oldest.Count < wanted && cursor.MoveNext())
        {
            var cid = Cid.FromBytes(cursor.Key[IndexKeys.RetryHead..]);
            if (cid != last && TryGetCommitted(cid, out var pin) && pin.State == TrackedPinState.InGrace)
                oldest.Add(pin);
        }

        return oldest;
    }
}
