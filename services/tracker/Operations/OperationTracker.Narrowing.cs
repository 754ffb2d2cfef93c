namespace Cluster.Tracker.Operations;

// A recursive pin becomes direct when the last request ends and an administrator's direct pin is left. That releases content just as an
// unpin does, so the IPFS daemon keeps the recursive pin for the same grace. The end of that time is the RetryAt of a pinned row.
public sealed partial class OperationTracker
{
    /// <summary>Keeps the recursive pin of an item that is now wanted as a direct one. Returns false if this is not such an item.</summary>
    private bool TryBeginNarrowing(TrackedPin? before, TrackedPin row, DateTimeOffset now)
    {
        if (row is not { Kind: PinsetEntryType.Data, MaxDepth: 0 } || before is not { State: TrackedPinState.Pinned })
            return false;
        if ((before.MaxDepth == 0 ? before.RetryAt : now + settings.UnpinGrace) is not { } end)
            return false;
        index.Replace(before, row with { State = TrackedPinState.Pinned, Since = before.Since, RetryAt = end, NeededVersions = [] });
        return true;
    }

    /// <summary>Queues the direct pin that replaces the recursive one. If it fails or is interrupted, the recursive pin stays.</summary>
    private void EndNarrowing(TrackedPin pin, DateTimeOffset now)
    {
        QueuePin(pin, WithoutCopy(pin), 0, now);
        if (_byCid.TryGetValue(pin.Cid, out var operation))
            operation.ReplacesRecursive = true;
    }
}
