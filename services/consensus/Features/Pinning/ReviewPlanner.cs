using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Records;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans the automatic write that makes a pin equal to its claims, and chooses the holders for it. Thread-safe.</summary>
public sealed class ReviewPlanner(PinPlanner planner, LoweringPlanner lowering)
{
    /// <summary>Returns the operation that reviews a pin; null if it needs fewer holders and none can be chosen now.</summary>
    public async Task<StateOperation?> PlanAsync(Pin shown, RequestTally requests, CancellationToken cancellationToken)
    {
        // Reviewing a pin that needs no write takes it off the list.
        if (!ClaimRule.NeedsReview(shown, requests))
            return StateOperation.Review(shown.Cid);
        if (ClaimRule.GetWanted(shown, requests) is not { } wanted)
            return StateOperation.Recompute(AllocationChange.Create(shown, shown));

        // A holder that is down stays allocated, which can keep the pin above its maximum. All peers would repeat that write endlessly.
        var placed = await PlaceAsync(wanted, shown, cancellationToken) is { } chosen ? planner.KeepHolders(chosen) : null;
        return placed is null || IsStored(ClaimRule.WithPlacement(wanted, placed), shown)
            ? null
            : StateOperation.Recompute(AllocationChange.Create(shown, placed));
    }

    /// <summary>Returns a pin with holders for its new factors; null if it needs fewer holders and none can be chosen now.</summary>
    internal async Task<Pin?> PlaceAsync(Pin wanted, Pin shown, CancellationToken cancellationToken)
    {
        var (minimum, maximum) = wanted.Options.Replication;
        var staying = shown.Allocations!.Count - shown.LeavingPeers.Count;
        if (wanted.IsOnAllPeers || (!shown.IsOnAllPeers && staying >= minimum && staying <= maximum))
            return wanted;
        if (planner.TryPlace(wanted, shown) is { } placed)
            return PinPlanner.HasFewerHolders(placed, shown) ? await lowering.PlanAsync(placed, shown, cancellationToken) : placed;

        // Higher factors are worth publishing without their holders, because repair finds those later.
        return staying > 0 && staying <= maximum ? wanted : null;
    }

    private static bool IsStored(Pin planned, Pin shown) =>
        PinRecord.ToBytes(planned with { Basis = null }).AsSpan().SequenceEqual(PinRecord.ToBytes(ClaimRule.GetStored(shown)));
}
