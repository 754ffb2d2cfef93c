using Ipld;

namespace Cluster.Tracker.Operations;

/// <summary>Finds the rows that a snapshot of the pinset lacks, and decides whether they were unpinned or lost. Not thread-safe.</summary>
public sealed class PinsetSnapshot(IPinIndex index, OperationTracker tracker, uint generation)
{
    private bool _pinsetReplaced;

    /// <summary>Number of the last snapshot of the pinset.</summary>
    public uint Generation { get; private set; } = generation;

    /// <summary>Whether a snapshot of the pinset is being read.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Starts a snapshot; the whole pinset follows as calls of <see cref="OperationTracker.Track"/>.</summary>
    /// <param name="anotherLife">
    /// Whether the pinset was removed or replaced: items that it lacks were not unpinned by a user, and stay in the IPFS daemon.
    /// </param>
    /// <param name="isResumed">Whether the items of the interrupted snapshot before belong to this one.</param>
    public void Begin(bool anotherLife = false, bool isResumed = false)
    {
        _pinsetReplaced = anotherLife;
        if (!isResumed)
            Generation++;

        // The numbers of a replaced pinset do not compare with the noted one.
        if (index.Omissions.UncheckedFrom is not null)
            tracker.Omitted.NoteUnchecked(0);
        IsRunning = true;
    }

    /// <summary>The snapshot was cut off, and changes follow instead of it.</summary>
    public void Cancel() => IsRunning = false;

    /// <summary>
    /// Ends a snapshot: of the next items after the cursor, those that the snapshot lacks are untracked, or only removed from the index if
    /// the pinset was replaced. Returns the cursor for the next call; null at the end.
    /// </summary>
    public Cid? Sweep(Cid? after, int limit, DateTimeOffset now)
    {
        var page = index.Page(after, limit);
        foreach (var pin in page)
        {
            if (!pin.InPinset || pin.Generation == Generation)
                continue;
            if (_pinsetReplaced)
                Forget(pin.Cid, now);
            else
                tracker.Untrack(pin.Cid, now);
        }

        if (page.Count == limit)
            return page[^1].Cid;
        IsRunning = false;
        return null;
    }

    /// <summary>Drops the rows of some removed items; the IPFS daemon keeps their pins. Returns whether there were any.</summary>
    public bool ForgetUnpins(int limit, DateTimeOffset now)
    {
        var page = TrackedPin.RemovedStates.SelectMany(state => index.Page(state, null, limit)).Take(limit).ToList();
        foreach (var pin in page)
            Forget(pin.Cid, now);
        return page.Count > 0;
    }

    /// <summary>Leaves an item in the IPFS daemon with the removed versions that it needs, because it was lost, not unpinned.</summary>
    private void Forget(Cid item, DateTimeOffset now)
    {
        var queued = new Stack<Cid>([item]);
        while (queued.TryPop(out var cid))
        {
            if (!index.TryGet(cid, out var pin) || (cid != item && pin.InPinset))
                continue;
            tracker.Scheduler.Cancel(tracker.Scheduler.Find(cid), now);
            tracker.Deletions.Void(cid);
            index.Replace(pin, null);
            foreach (var version in pin.NeededVersions)
                queued.Push(version);
        }

        tracker.Scheduler.StartNext(now);
    }
}
