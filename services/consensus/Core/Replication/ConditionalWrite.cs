using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Records;

namespace Cluster.Consensus.Replication;

/// <summary>
/// The effect of an operation that depends on the pinset at the moment when it is carried out. Both modes decide it here.
/// </summary>
/// <param name="Removes">Whether the pin is removed.</param>
/// <param name="Written">The pin or entry that is written in place of the present one; null if there is none.</param>
public readonly record struct ConditionalWrite(bool Removes = false, Pin? Written = null)
{
    /// <summary>Returns the effect of an operation on the pinset of a transaction, and changes no pin.</summary>
    public static ConditionalWrite Decide(PinTransaction pins, StateOperation operation)
    {
        if (operation.Kind == StateOperationKind.FailRequest)
            return new(Written: IsUnchanged(pins, operation.Pin!) ? operation.Pin : null);
        if (operation.Kind is StateOperationKind.Review or StateOperationKind.Recompute)
            pins.Requests.Touch(operation.Cid);
        if (pins.Find(operation.Cid) is not { } shown)
            return default;
        if (operation.Kind == StateOperationKind.Reallocate)
            return new(Written: operation.Change!.ApplyTo(shown));
        if (operation.OnlyRelabels)
            return new(Written: LabelRule.AppliesTo(shown) ? ClaimRule.Strengthen(shown, operation.Pin!) : null);

        var requests = pins.Requests.GetTally(operation.Cid);
        return operation.Kind switch
        {
            StateOperationKind.Expire => new(Removes: requests.Count == 0 && shown.IsExpired(operation.Time)),
            StateOperationKind.Review or StateOperationKind.Recompute when ClaimRule.IsAbandoned(shown, requests) => new(Removes: true),
            StateOperationKind.Review => default,
            StateOperationKind.Recompute => new(Written: Recompute(shown, requests, operation.Change!)),
            _ => throw OperationKinds.CreateUnknownError(operation.Kind),
        };
    }

    private static Pin? Recompute(Pin shown, RequestTally requests, AllocationChange change) =>
        change.ApplyTo(shown) is { } placed && ClaimRule.GetWanted(shown, requests) is { } wanted
        && wanted.Options.Replication == change.Replication ? ClaimRule.WithPlacement(wanted, placed) : null;

    /// <summary>Returns whether a request is still what it was when it was found to have failed.</summary>
    private static bool IsUnchanged(PinTransaction pins, Pin failedEntry) =>
        PinningRequest.TryFromPin(failedEntry, out var failed) && pins.Requests.Find(failed!.Id) is { } present
        && ToComparedBytes(present).AsSpan().SequenceEqual(ToComparedBytes(failed with { Failure = "" }));

    // The mark of a handover is not compared. All Raft members must decide alike, so this rule cannot change within a cluster.
    private static byte[] ToComparedBytes(PinningRequest request) => PinRecord.ToBytes((request with { IsHandedOver = false }).ToPin());
}
