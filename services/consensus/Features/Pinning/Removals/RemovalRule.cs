using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>Decides which operations take something away: a record, a claim, a holder, copies, depth or a part of a pin's life.</summary>
internal static class RemovalRule
{
    /// <summary>Returns whether an operation would take something away from the pinset as it is now. An unknown kind does.</summary>
    public static bool TakesAway(StateOperation operation, PinStore state)
    {
        // The record of a job protects no content, and a job must be able to end on any side of a partition.
        if (operation.Kind == StateOperationKind.Strengthen || ClusterJob.IsReserved(operation.Cid))
            return false;
        if (FindFailedRequest(operation) is not null)
            return true;
        if (operation.Kind is not StateOperationKind.Pin && !IsConditional(operation))
            return true;
        if (state.Find(operation.Cid) is not { } present)
            return false;
        if (operation.Kind == StateOperationKind.Pin)
            return IsWeaker(operation.Pin!, present);

        var placed = operation.Change?.ApplyTo(present);
        if (operation.Kind == StateOperationKind.Reallocate)
            return placed is not null && IsWeaker(placed, present);
        return ClaimRule.GetWanted(present, state.Requests.GetTally(operation.Cid)) is not { } wanted
            || (placed is not null && IsWeaker(ClaimRule.WithPlacement(wanted, placed), present));
    }

    /// <summary>Returns whether the pinset checks the reason for an operation when it applies it, so that its plan may be old.</summary>
    public static bool IsConditional(StateOperation operation) =>
        operation.Kind is StateOperationKind.Review or StateOperationKind.Recompute or StateOperationKind.Reallocate;

    /// <summary>Returns the request that an operation gives up; null if it gives up none.</summary>
    public static PinningRequest? FindFailedRequest(StateOperation operation) =>
        operation.Pin is { } pin && PinningRequest.TryFromPin(pin, out var request) && request!.Failure.Length > 0 ? request : null;

    private static bool IsWeaker(Pin after, Pin before) => HasFewerCopies(after, before)
        || (after.MaxDepth == 0 && before.MaxDepth != 0)
        || (after.Options.HasExpiry && (!before.Options.HasExpiry || after.Options.ExpireAt < before.Options.ExpireAt));

    // A holder that is only named as leaving keeps its copy. The write that drops it later takes it away.
    private static bool HasFewerCopies(Pin after, Pin before) => !after.IsOnAllPeers
        && (before.IsOnAllPeers
            || after.Options.Replication.Minimum < before.Options.Replication.Minimum
            || !(before.Allocations ?? []).All(after.IsAllocatedTo));
}
