using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>Removed content in its grace that one user with a quota had alone.</summary>
/// <param name="Cid">The content.</param>
/// <param name="Owner">The user.</param>
/// <param name="MaxBytes">The user's quota.</param>
/// <param name="Bytes">The bytes that count against the quota; 0 if they are unknown.</param>
public readonly record struct OwnedRemoval(Cid Cid, string Owner, long MaxBytes, long Bytes);

/// <summary>Decides which graces end before the oldest ones: those of users who have removed more than their quota. Does no I/O.</summary>
public static class QuotaExcess
{
    /// <summary>
    /// Lists the content that goes first. Each next item is the oldest of the user whose removed bytes exceed the quota by most. A user's
    /// largest item is never listed, so that one large removal by mistake keeps its place among the oldest, even above a lowered quota.
    /// </summary>
    /// <param name="removals">The removed content, the oldest first.</param>
    public static IEnumerable<Cid> List(IEnumerable<OwnedRemoval> removals)
    {
        // The priority is the negated excess, so that the largest comes first.
        var owners = new PriorityQueue<Queue<OwnedRemoval>, Int128>();
        foreach (var owned in removals.Where(static removal => removal.Bytes > 0).GroupBy(static removal => removal.Owner))
        {
            var largest = owned.Reverse().MaxBy(static removal => removal.Bytes);
            var sum = owned.Aggregate(Int128.Zero, static (sum, removal) => sum + removal.Bytes);
            owners.Enqueue(new(owned.Where(removal => removal.Cid != largest.Cid)), Math.Max(largest.MaxBytes, largest.Bytes) - sum);
        }

        while (owners.TryDequeue(out var items, out var room) && room < 0)
        {
            var oldest = items.Dequeue();
            owners.Enqueue(items, room + oldest.Bytes);
            yield return oldest.Cid;
        }
    }
}
