using Ipld;

namespace Cluster.Tracker.Operations;

// Unpins while the index or the pinset may be as old as a backup.
public sealed partial class OperationTracker
{
    /// <summary>Whether unpins and releases stay queued, because changes that are still to come may cancel them.</summary>
    public bool UnpinsHeld { get; private set; }

    /// <summary>Starts no further unpins and releases.</summary>
    public void HoldUnpins() => UnpinsHeld = true;

    /// <summary>Ends <see cref="HoldUnpins"/>.</summary>
    public void ResumeUnpins(DateTimeOffset now)
    {
        if (!UnpinsHeld)
            return;
        UnpinsHeld = false;
        StartNext(now);
    }

    /// <summary>Drops some queued, delayed or failed unpins; the IPFS daemon keeps their pins. Returns whether there were any.</summary>
    public bool ForgetUnpins(int limit, DateTimeOffset now)
    {
        var state = index.Count(TrackedPinState.UnpinQueued) > 0 ? TrackedPinState.UnpinQueued
            : index.Count(TrackedPinState.InGrace) > 0 ? TrackedPinState.InGrace
            : TrackedPinState.UnpinError;
        var page = index.Page(state, null, limit);
        foreach (var pin in page)
            Forget(pin, now);
        return page.Count > 0;
    }

    /// <summary>Handles a removal that may be a repeated one: it counts only for the pin that was submitted at that time.</summary>
    public void UntrackIfSame(Cid cid, DateTimeOffset created, DateTimeOffset now)
    {
        if (index.TryGet(cid, out var pin) && pin.InPinset && pin.Created == created)
            Untrack(cid, now);
    }

    private bool IsHeld(OperationType type) => UnpinsHeld && type != OperationType.Pin;
}
