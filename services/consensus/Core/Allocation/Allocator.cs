using Cluster.Contracts;
using Ipld;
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

        List<PeerId> priority = [], candidates = [];
        foreach (var peer in metrics.Peers)
        {
            if (IsAllowed(request, peer) && !request.Current.Contains(peer) && request.IsClosed?.Invoke(peer) != true)
                (request.Priority.Contains(peer) ? priority : candidates).Add(peer);
        }

        // In the order in which they are stored. A peer needs room for a new copy, not for one that it has.
        PeerId[] valid =
            [.. request.Current.Where(peer => IsAllowed(request, peer) && (metrics.Has(peer) || request.IsServing?.Invoke(peer) == true))];
        var misplaced = request.Rule.IsNone ? [] : request.Rule.FindMisplaced(valid.Union(request.Current));
        if (misplaced.Length > 0)
            valid = [.. valid.Except(misplaced)];
        if (valid.Length > maximum)
            return Keep(valid, maximum, metrics);
        if (valid.Length >= minimum && misplaced.Length == 0)
            return request.Current;

        var (needed, wanted) = (minimum - valid.Length, maximum - valid.Length);
        var available = priority.Count + candidates.Count;
        if (available < needed && request.Rule.IsNone)
            throw NotEnoughPeers(needed, wanted, available);
        var seed = request.Cid.IsDefined ? PartitionTree.Hash(0, request.Cid.Bytes) : (ulong)random.NextInt64();

        // A pin that has its minimum keeps its number of holders, and only the misplaced ones are replaced.
        var formerCount = Math.Min(request.Current.Count, maximum);
        List<PeerId> allocations = needed > 0 ? [.. valid] : [.. valid.Union(request.Current).Except(misplaced).Take(maximum)];
        var count = needed > 0 ? maximum : formerCount;
        allocations = Extend(allocations, count, [priority, candidates], request, metrics, seed);
        if (allocations.Count < minimum)
            throw new AllocationException("the rule admits too few peers") { Cause = ErrorCause.PlacementRule, Found = allocations };

        // A misplaced copy stays if no peer can replace it.
        allocations.AddRange(misplaced.Take(formerCount - allocations.Count));
        return allocations;
    }

    /// <summary>Returns up to <paramref name="count"/> new holders, first from the regions with the fewest survivors.</summary>
    public static IReadOnlyList<PeerId> Choose(
        Cid cid, IReadOnlyCollection<PeerId> survivors, int count, PeerMetrics metrics, Func<PeerId, bool>? isCandidate = null,
        PlacementRule? rule = null)
    {
        List<PeerId> candidates = [.. metrics.Peers.Where(peer => !survivors.Contains(peer) && isCandidate?.Invoke(peer) != false)];
        List<PeerId> holders = [.. survivors];
        var total = holders.Count + Math.Min(count, candidates.Count);
        Fill(holders, total, candidates, metrics, PartitionTree.Hash(0, cid.Bytes), rule ?? PlacementRule.None);
        return holders[survivors.Count..];
    }

    /// <summary>Returns the holders that stay, in their order. Good copies count first, then regions, then machines.</summary>
    public static IReadOnlyList<PeerId> Keep(
        IReadOnlyList<PeerId> holders, int count, PeerMetrics metrics, Func<PeerId, bool>? hasGoodCopy = null)
    {
        List<PeerId> kept = [], rest = [.. holders.Distinct()];
        while (kept.Count < count && rest.Count > 0)
        {
            var next = rest.MinBy(peer => (hasGoodCopy?.Invoke(peer) == false, metrics.CountNeighbors(peer, kept)));
            rest.Remove(next);
            kept.Add(next);
        }

        return [.. holders.Intersect(kept)];
    }

    /// <summary>
    /// Returns the holders with further ones from each group in turn. A collection can last for days, so a collecting peer comes last in
    /// its group. The holders stay for years, though, so that must cost no copy, region or machine.
    /// </summary>
    private static List<PeerId> Extend(
        List<PeerId> holders, int count, List<PeerId>[] groups, AllocationRequest request, PeerMetrics metrics, ulong seed)
    {
        var best = ChooseFrom(groups);
        if (request.IsCollecting is not { } isCollecting || !best.Skip(holders.Count).Any(isCollecting))
            return best;
        var idle = ChooseFrom(
            groups.SelectMany(group => new[] { group.FindAll(peer => !isCollecting(peer)), group.FindAll(peer => isCollecting(peer)) }));
        var isAsSpread = metrics.CountRegions(idle) >= metrics.CountRegions(best)
            && metrics.CountMachines(idle) >= metrics.CountMachines(best);
        return idle.Count >= best.Count && isAsSpread ? idle : best;

        List<PeerId> ChooseFrom(IEnumerable<List<PeerId>> tiers)
        {
            List<PeerId> chosen = [.. holders];
            foreach (var tier in tiers)
                Fill(chosen, count, tier, metrics, seed, request.Rule);
            return chosen;
        }
    }

    private static void Fill(List<PeerId> holders, int count, List<PeerId> candidates, PeerMetrics metrics, ulong seed, PlacementRule rule)
    {
        if (rule.IsNone && !metrics.HasSharedMachines)
        {
            PartitionTree.Fill(holders, count, candidates, metrics, seed);
            return;
        }

        // Each choice can rule further candidates out.
        while (holders.Count < count && candidates.FindAll(IsAdmitted) is [_, ..] admitted)
            PartitionTree.Fill(holders, holders.Count + 1, metrics.HasSharedMachines ? SelectFarthest(admitted) : admitted, metrics, seed);

        bool IsAdmitted(PeerId peer) => !holders.Contains(peer) && rule.Admits(peer, holders);

        // Regions count first, because an operator has declared them.
        List<PeerId> SelectFarthest(List<PeerId> peers) =>
            [.. peers.GroupBy(peer => metrics.CountNeighbors(peer, holders)).MinBy(static each => each.Key)!];
    }

    private static bool IsAllowed(AllocationRequest request, PeerId peer) =>
        !request.Excluded.Contains(peer) && request.Eligible?.Invoke(peer) != false;

    private static AllocationException NotEnoughPeers(int needed, int wanted, int available) => new(
        $"not enough peers to allocate CID. Needed at least: {needed}. Wanted at most: {wanted}. Available candidates: {available}. See logs for more info.")
    {
        Cause = ErrorCause.NotEnoughPeers,
    };
}
