using Cluster.Contracts;
using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Tracker.Operations;

// The content of a removed pin stays for a while, so that a restore finds it. The end of that time is the row's RetryAt.
public sealed partial class OperationTracker
{
    private static readonly TimeSpan ClockReviewDelay = TimeSpan.FromMinutes(10);

    /// <summary>Ends the grace of a removed item now. Returns false if it has none.</summary>
    public bool Purge(Cid cid, DateTimeOffset now)
    {
        if (!index.TryGet(cid, out var pin) || pin.State != TrackedPinState.InGrace)
            return false;
        EndGrace(pin, now);
        StartNext(now);
        return true;
    }

    /// <summary>Returns whether ending the grace of an item would unpin it. An unfinished update may need its blocks.</summary>
    public bool CanReclaim(Cid cid) => !ListLaterVersions(cid).Exists(static version => version.InPinset);

    /// <summary>Ends the grace of an item for its space, and that of the unfinished updates that would keep it pinned.</summary>
    public bool Reclaim(Cid cid, DateTimeOffset now)
    {
        if (!index.TryGet(cid, out var pin) || pin.State != TrackedPinState.InGrace || !CanReclaim(cid))
            return false;
        foreach (var version in Enumerable.Reverse(ListLaterVersions(cid)))
            Purge(version.Cid, now);
        return Purge(cid, now);
    }

    /// <summary>Returns the items that need the blocks of a version, directly or through others, the nearest first.</summary>
    private List<TrackedPin> ListLaterVersions(Cid cid)
    {
        // After a rollback the versions may form a circle.
        HashSet<Cid> seen = [cid];
        List<TrackedPin> later = [.. index.GetUpdates(cid, MaxUpdatesPerReview).Where(update => seen.Add(update.Cid))];
        for (var i = 0; i < later.Count && later.Count < MaxUpdatesPerReview; i++)
            later.AddRange(index.GetUpdates(later[i].Cid, MaxUpdatesPerReview).Where(update => seen.Add(update.Cid)));
        return later;
    }

    /// <summary>Keeps a removed item. One without a row may be pinned too: by an add, or before the index was lost.</summary>
    private bool TryBeginGrace(TrackedPin? before, Cid cid, DateTimeOffset now)
    {
        if (settings.UnpinGrace <= TimeSpan.Zero || before is { State: TrackedPinState.Remote, MayBePinned: false, NeededVersions: [] })
            return false;

        // A piece cannot be restored, and its grace would keep the blocks of a file that has been purged.
        if (before is not null && !PieceStatus.GetPurpose(before.Details.Span).IsRestorable())
            return false;
        var row = new TrackedPin
        {
            Cid = cid,
            State = TrackedPinState.InGrace,
            Since = now,
            RetryAt = now + settings.UnpinGrace,
            Generation = Generation,
            Created = now,
            MaxDepth = before?.MaxDepth ?? -1,
            NeededVersions = GetNeededVersions(before, null),
        };
        index.Replace(before, WithCopy(row, before));
        return true;
    }

    /// <summary>Extends the grace of a removed or a narrowed item if it may be over only because the clock has jumped.</summary>
    private bool TryExtendGrace(TrackedPin pin, DateTimeOffset now)
    {
        if (pin is not ({ State: TrackedPinState.InGrace } or { State: TrackedPinState.Pinned, MaxDepth: 0 })
            || settings.UnpinGrace <= TimeSpan.Zero || !settings.ClockMayBeAhead())
        {
            return false;
        }

        index.Replace(pin, pin with { RetryAt = now + ClockReviewDelay });
        return true;
    }

    /// <summary>Handles an item whose time is over. An operator may have raised the setting since, to gain time.</summary>
    private void ReviewGrace(TrackedPin pin, DateTimeOffset now)
    {
        if (pin.Since + settings.UnpinGrace > now)
            index.Replace(pin, pin with { RetryAt = pin.Since + settings.UnpinGrace });
        else
            EndGrace(pin, now);
    }

    private void EndGrace(TrackedPin pin, DateTimeOffset now)
    {
        if (!TrySupersede(pin, pin.Cid, now))
            QueueUnpin(pin, pin.Cid, 0, now);
    }
}
