namespace Cluster.Tracker.Operations;

/// <summary>Decides which long fetches or searches are interrupted when there are more of them than slots. No I/O.</summary>
internal static class PreemptionRule
{
    private const int MaxDoublings = 20;

    /// <summary>
    /// Returns the operations that must give up their slots. The owner with the most loses its youngest, which wastes the least work. Among
    /// owners of one slot, the one that has had it longest loses it, and its next turn lasts twice as long. Each attempt first reads the
    /// blocks that are already stored, so a large pin would never end with turns of a fixed length.
    /// </summary>
    /// <param name="running">The operations that hold the slots.</param>
    /// <param name="capacity">The number of slots.</param>
    /// <param name="unserved">The number of owners that wait and hold none.</param>
    /// <param name="turn">The time for which an owner at first keeps its only slot from those.</param>
    /// <param name="now">The scheduler's clock.</param>
    public static List<Operation> Select(IEnumerable<Operation> running, int capacity, int unserved, TimeSpan turn, TimeSpan now)
    {
        var owners = running.GroupBy(static operation => operation.Owner)
            .Select(static owned => new Stack<Operation>(owned.OrderBy(static operation => (operation.HeldSince, operation.Id)))).ToList();
        var (excess, selected) = (owners.Sum(static owned => owned.Count) - capacity, new List<Operation>());
        while (excess >= 0 && selected.Count < excess + unserved && owners.Count > 0)
        {
            var most = owners.MaxBy(owned => (owned.Count, GetAge(owned.Peek())))!;
            if (selected.Count >= excess && most.Count == 1 && GetAge(most.Peek()) < turn)
                break;
            selected.Add(most.Pop());
            if (most.Count > 0)
                continue;
            selected[^1].LostTurns++;
            owners.Remove(most);
        }

        return selected;

        TimeSpan GetAge(Operation operation) => (now - operation.HeldSince) / (1 << Math.Min(operation.LostTurns, MaxDoublings));
    }
}
