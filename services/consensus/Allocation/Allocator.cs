using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>Allocates a CID to peers by their metrics.</summary>
public static class Allocator
{
    /// <summary>
    /// Returns the allocations in order: the valid ones of the current allocations, then new ones. Empty for a CID that is pinned everywhere. Current
    /// allocations that satisfy the minimum are returned unchanged, including unavailable peers.
    /// </summary>
    /// <exception cref="AllocationException">There are too few peers, or the factors are invalid.</exception>
    public static IReadOnlyList<PeerId> Allocate(AllocationRequest request, PeerMetrics metrics, Random random)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(metrics);
        var (minimum, maximum) = request.Replication;
        if (!metrics.IsUsable)
            throw new AllocationException("metricalloc.allocate_by is invalid");
        if (minimum + maximum == 0)
            throw new AllocationException($"bad replication factors: {minimum}/{maximum}");
        if (minimum < 0 && maximum < 0)
            return [];

        if (request is { Current.Count: 0, Priority.Count: 0, Excluded.Count: 0, Eligible: null } && metrics.FixedOrder() is { } order)
            return order.Length < minimum ? throw NotEnoughPeers(minimum, maximum, order.Length) : order[..Math.Min(maximum, order.Length)];

        List<PeerId> priority = [], candidates = [];
        foreach (var peer in metrics.Peers)
        {
            if (IsAllowed(request, peer) && !request.Current.Contains(peer))
                (request.Priority.Contains(peer) ? priority : candidates).Add(peer);
        }

        // In the order in which they are stored. A peer needs room for a new copy, not for one that it has.
        PeerId[] valid =
            [.. request.Current.Where(peer => IsAllowed(request, peer) && (metrics.Has(peer) || request.IsServing?.Invoke(peer) == true))];
        if (valid.Length > maximum)
            return valid[..maximum];
        if (valid.Length >= minimum)
            return request.Current;

        var (needed, wanted) = (minimum - valid.Length, maximum - valid.Length);
        var available = priority.Count + candidates.Count;
        if (available < needed)
            throw NotEnoughPeers(needed, wanted, available);
        return [.. valid, .. metrics.Order(priority, random).Concat(metrics.Order(candidates, random)).Take(wanted)];
    }

    private static bool IsAllowed(AllocationRequest request, PeerId peer) =>
        !request.Excluded.Contains(peer) && request.Eligible?.Invoke(peer) != false;

    private static AllocationException NotEnoughPeers(int needed, int wanted, int available) => new(
        $"not enough peers to allocate CID. Needed at least: {needed}. Wanted at most: {wanted}. Available candidates: {available}. See logs for more info.");
}
