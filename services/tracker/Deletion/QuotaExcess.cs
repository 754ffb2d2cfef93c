using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>Removed content in its grace that one user had alone.</summary>
/// <param name="Cid">The content.</param>
/// <param name="Owner">The user.</param>
/// <param name="MaxBytes">The user's quota; 0 if there is none.</param>
/// <param name="Bytes">The bytes that count against the quota; 0 if they are unknown.</param>
public readonly record struct OwnedRemoval(Cid Cid, string Owner, long MaxBytes, long Bytes)
{
    /// <summary>The time since which the user had the content.</summary>
    public DateTimeOffset RequestedAt { get; init; }

    public DateTimeOffset RemovedAt { get; init; }
}

/// <summary>Decides which graces end before the oldest ones: those of users who have removed more than their quota. Does no I/O.</summary>
public static class QuotaExcess
{
    /// <summary>
    /// Lists the content that goes first. Each next item is the oldest of the user whose removed bytes exceed the quota by most. A user's
    /// largest item is never listed, so that one large removal by mistake keeps its place among the oldest, even above a lowered quota.
    /// A user without a quota counts as over it if it has removed more than twice what it ever had at one time, which a loop soon does
    /// and one mistake cannot. That user keeps the items of that time, and the latest removal.
    /// </summary>
    /// <param name="removals">The removed content, the oldest first.</param>
    public static IEnumerable<Cid> List(IEnumerable<OwnedRemoval> removals)
    {
        // The priority is the negated excess, so that the largest comes first.
        var owners = new PriorityQueue<Queue<OwnedRemoval>, Int128>();
        foreach (var owned in removals.Where(static removal => removal.Bytes > 0).GroupBy(static removal => removal.Owner))
        {
            var largest = owned.Reverse().MaxBy(static removal => removal.Bytes);
            var sum = Sum(owned);
            if (largest.MaxBytes > 0)
            {
                owners.Enqueue(new(owned.Where(removal => removal.Cid != largest.Cid)), Math.Max(largest.MaxBytes, largest.Bytes) - sum);
            }
            else if (FindPeak(owned) is var peak && sum > 2 * Sum(peak))
            {
                var looped = new Queue<OwnedRemoval>(owned.SkipLast(1).Where(removal => !peak.Contains(removal)));
                owners.Enqueue(looped, -Sum(looped));
            }
        }

        while (owners.TryDequeue(out var items, out var room) && room < 0)
        {
            var oldest = items.Dequeue();
            owners.Enqueue(items, room + oldest.Bytes);
            yield return oldest.Cid;
        }
    }

    /// <summary>Returns the items that a user had when they added up to the most. Of equal sums the latest counts.</summary>
    private static HashSet<OwnedRemoval> FindPeak(IEnumerable<OwnedRemoval> owned)
    {
        // The two times come from the clocks of different peers, so a request can seem to be younger than its removal.
        var starts = owned.Select(static removal => (At: GetStart(removal), Change: removal.Bytes));
        var ends = owned.Select(static removal => (At: removal.RemovedAt, Change: -removal.Bytes));
        var (held, most, peak) = (Int128.Zero, Int128.Zero, default(DateTimeOffset));
        foreach (var (at, change) in starts.Concat(ends).OrderBy(static step => step.At))
        {
            held += change;
            if (held >= most)
                (most, peak) = (held, at);
        }

        return [.. owned.Where(removal => GetStart(removal) <= peak && peak <= removal.RemovedAt)];

        static DateTimeOffset GetStart(OwnedRemoval each) => each.RequestedAt < each.RemovedAt ? each.RequestedAt : each.RemovedAt;
    }

    private static Int128 Sum(IEnumerable<OwnedRemoval> items) => items.Aggregate(Int128.Zero, static (sum, each) => sum + each.Bytes);
}
