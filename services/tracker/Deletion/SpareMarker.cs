using Cluster.Contracts;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>
/// Marks copies as spare and ends their graces. A mark deletes nothing: it only leads to a check. The end of a grace is stored as the
/// row's <see cref="TrackedPin.RetryAt"/>. Not thread-safe.
/// </summary>
public sealed class SpareMarker(IPinIndex index, TrackerOptions settings, DeletionChecks checks, SharedHashes hashes)
{
    private static readonly TimeSpan ClockReviewDelay = TimeSpan.FromMinutes(10);

    // Narrowed copies have no state of their own, so the reviews of waiting copies cannot list them.
    private static readonly TimeSpan NarrowedReviewDelay = TimeSpan.FromSeconds(10);

    /// <summary>Marks removed content. It may be pinned even without a row: by an add, or before the index was lost.</summary>
    public void MarkRemoved(TrackedPin? before, Cid cid, DateTimeOffset now, bool skipsGrace = false)
    {
        var row = WithCopy(new()
        {
            Cid = cid,
            State = TrackedPinState.InGrace,
            Since = now,
            RetryAt = now + settings.UnpinGrace,
            Created = now,
            Attempts = before is { State: TrackedPinState.UnpinError } ? before.Attempts : 0,
            MaxDepth = before is { MayBeWider: true } ? -1 : before?.MaxDepth ?? -1,
            Ancestry = before is { State: TrackedPinState.Remote, MayBePinned: false, MayBeLost: false } ? null : before?.Ancestry,
            NeededVersions = index.GetNeededVersions(before, null),

            // If the item is restored for other holders, these blocks may be its last copy.
            MayBeLost = before is { InPinset: false } ? before.MayBeLost : HasLostPin(before) && !before!.Queueing.IsLateHolder,
        }, before);
        if (before is not null)
            hashes.OnRemoved(before, row);

        // An earlier mark may have been wrong, so the minimum retention counts from this one, as the grace does.
        if (before is { Spare: SpareKind.Removed })
            index.RestartSpareTime(cid);

        // A piece cannot be restored, and its grace would keep the blocks of a file that has been purged.
        var isRestorable = before is null || !PieceStatus.IsPiece(before.Details.Span);
        if (settings.UnpinGrace > TimeSpan.Zero && isRestorable && !skipsGrace)
            index.Replace(before, row);
        else
            QueueCheck(before, row, SpareStage.Due);
    }

    /// <summary>Marks a copy that is allocated to other peers.</summary>
    public void MarkMoved(TrackedPin before, TrackedPin row)
    {
        // A complete copy of an update needs no earlier version, whether or not it is allocated here.
        var isComplete = row is { MayBeLost: false, IsDamaged: false, MaxDepth: not 0 };
        index.Replace(before, row with { State = TrackedPinState.Retained, NeededVersions = isComplete ? [] : row.NeededVersions });
        checks.Enqueue(row.Cid);
        if (isComplete)
            checks.EnqueueEarlierVersions(before);
    }

    /// <summary>Marks the blocks below the root of a pinned item that is now wanted as a direct pin.</summary>
    public void MarkNarrowed(TrackedPin before, TrackedPin row, DateTimeOffset now) => index.Replace(before, row with
    {
        State = TrackedPinState.Pinned,
        Stage = SpareStage.None,
        RetryAt = before.Spare == SpareKind.Narrowed ? before.RetryAt : now + settings.UnpinGrace,
        NeededVersions = [],
    });

    /// <summary>Handles a removed or narrowed item whose <see cref="TrackedPin.RetryAt"/> has come.</summary>
    public void OnDue(TrackedPin pin, DateTimeOffset now)
    {
        if (pin.IsInGrace && settings.UnpinGrace > TimeSpan.Zero && settings.ClockMayBeAhead())
        {
            index.Replace(pin, pin with { RetryAt = now + ClockReviewDelay });
        }
        else if (pin.Spare == SpareKind.Narrowed)
        {
            index.Replace(pin, pin with { Stage = SpareStage.Due, RetryAt = now + NarrowedReviewDelay });
            checks.Enqueue(pin.Cid);
        }
        else if (pin.IsInGrace && pin.Since + settings.UnpinGrace > now)
        {
            // An operator has raised the setting to gain time.
            index.Replace(pin, pin with { RetryAt = pin.Since + settings.UnpinGrace });
        }
        else
        {
            QueueCheck(pin, pin, pin.Stage);
        }
    }

    /// <summary>Ends the grace of a removed item, and its wait for missing members. Returns false if no content is kept.</summary>
    public bool Purge(Cid cid)
    {
        if (!index.TryGet(cid, out var pin) || pin.InPinset)
            return false;
        QueueCheck(pin, pin, SpareStage.Urgent);
        return true;
    }

    /// <summary>Returns whether a purge would bring the deletion of an item forward.</summary>
    public bool CanReclaim(Cid cid)
    {
        if (!index.TryGet(cid, out var pin) || pin.InPinset || checks.IsInRetention(pin))
            return false;

        // An item that was purged already can still wait for the grace of an update.
        var later = index.ListLaterVersions(cid).Take(VersionGraph.MaxUpdates).ToList();
        return checks.FindAwaitedUpdate(later, pin.IsInGrace) is null
            && (pin.Stage != SpareStage.Urgent || later.Exists(static version => version.IsInGrace));
    }

    /// <summary>Purges an item for its space, together with the removed updates that would keep it.</summary>
    public bool Reclaim(Cid cid)
    {
        if (!CanReclaim(cid))
            return false;
        foreach (var version in index.ListLaterVersions(cid).Take(VersionGraph.MaxUpdates).ToList())
            Purge(version.Cid);
        return Purge(cid);
    }

    private void QueueCheck(TrackedPin? before, TrackedPin row, SpareStage stage)
    {
        index.Replace(before, row with
        {
            State = TrackedPinState.UnpinQueued,
            Stage = stage,
            RetryAt = null,
            Error = string.Empty,
        });
        checks.Enqueue(row.Cid);
    }
}
