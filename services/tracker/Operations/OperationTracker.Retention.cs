using Ipld;

namespace Cluster.Tracker.Operations;

// Copy before release, on the peer that is no longer allocated.
//
// Two peers cannot each rely on the copy of the other: a peer confirms only while the CID is allocated to it, and any write of the record
// voids what it has requested itself. So the peer whose request began last was confirmed by peers that have not released since.
public sealed partial class OperationTracker
{
    private readonly HashSet<Cid> _requested = [];
    private DateTimeOffset _requestedAt;

    /// <summary>Number of times that an item became retained or superseded. A new value is a reason to request confirmations.</summary>
    public long Retentions { get; private set; }

    /// <summary>
    /// Returns the CIDs to request confirmations for, from the next items that are retained or superseded. Voids the request before.
    /// </summary>
    /// <param name="state"><see cref="TrackedPinState.Retained"/> or <see cref="TrackedPinState.Superseded"/>.</param>
    /// <param name="after">The cursor of the call before; null at first.</param>
    /// <param name="limit">Maximum number of items.</param>
    /// <param name="now">The current time.</param>
    /// <returns>The CIDs, and the cursor for the next call, which is null at the end.</returns>
    public (IReadOnlyList<Cid> Cids, Cid? Next) RequestConfirmations(TrackedPinState state, Cid? after, int limit, DateTimeOffset now)
    {
        _requested.Clear();
        _requestedAt = now;
        if (InSnapshot)
            return ([], null);
        var page = index.Page(state, after, limit);
        HashSet<Cid> needed = [];
        foreach (var pin in page)
        {
            if (state == TrackedPinState.Superseded)
                _requested.UnionWith(ReviewSuperseded(pin.Cid, needed, now));
            else if (pin.RetryAt is null && !_byCid.ContainsKey(pin.Cid))
                _requested.Add(pin.Cid);
        }

        StartNext(now);
        return ([.. _requested], page.Count == limit ? page[^1].Cid : null);
    }

    /// <summary>Handles the result that enough allocated peers have confirmed their copies of a requested CID.</summary>
    public void Confirmed(Cid cid, DateTimeOffset now)
    {
        var until = _requestedAt + settings.ConfirmationTtl;
        if (!_requested.Remove(cid) || now >= until || InSnapshot || !index.TryGet(cid, out var pin))
            return;
        if (pin.NeededVersions.Count > 0)
        {
            // This version is whole elsewhere.
            StoreOrOmit(pin, pin with { NeededVersions = [] });
            UnpinEarlierVersions(pin, now);
        }

        if (pin.State == TrackedPinState.Retained && !_byCid.ContainsKey(cid) && _remoteUnpins.Count < MaxReleases)
        {
            var release = NewOperation(OperationType.Release, cid, pin.Attempts, false, now);
            release.ConfirmedUntil = until;
            Add(release);
        }

        StartNext(now);
    }

    private void VoidConfirmations(Cid cid) => _requested.Remove(cid);

    /// <summary>Tracks an item that is allocated to others, or a meta pin.</summary>
    private void TrackNotHeld(PinsetEntry wanted, TrackedPin? before, Operation? operation, DateTimeOffset now)
    {
        var isMeta = wanted.Kind == PinsetEntryType.Meta;
        if (!isMeta && before is null && wanted.PinUpdate is null && !_ending.ContainsKey(wanted.Cid) && !TryAcquireSingleRequest(now))
        {
            NoteOmitted(wanted.Sequence);
            return;
        }

        // Shards hold all blocks of their file, and no peer would ever confirm the root for an earlier version that waits for it.
        var row = isMeta
            ? Row(wanted, before, TrackedPinState.Sharded, now) with { NeededVersions = [] }
            : Row(wanted, before, TrackedPinState.Remote, now);
        Cancel(operation, now);
        if (!isMeta && settings.CopyBeforeRelease && operation is null
            && before is { HasCopy: true } && (before.MaxDepth != 0 || wanted.MaxDepth == 0))
        {
            index.Replace(before, row with { State = TrackedPinState.Retained });
            Retentions++;
            return;
        }

        // An add may have pinned the content before it wrote the record again. A meta pin was never pinned.
        var wasAbsent = before is { State: TrackedPinState.Remote or TrackedPinState.Sharded, MayBePinned: false };
        if (isMeta ? wasAbsent || before is null : wasAbsent && InSnapshot)
            StoreOrOmit(before, row);
        else
            QueueCheck(before, row, now);
    }

    private void QueueCheck(TrackedPin? before, TrackedPin row, DateTimeOffset now)
    {
        // Due once more by itself, so that neither a restart nor a full queue loses it.
        index.Replace(before, row with { MayBePinned = true, RetryAt = now + settings.Backoff(1) });
        if (_remoteUnpins.Count < MaxReleases)
            Add(NewOperation(OperationType.Release, row.Cid, 0, false, now));
    }

    private void CompleteRelease(TrackedPin pin, IpfsPinStatus found)
    {
        var isPinned = found is IpfsPinStatus.Recursive or IpfsPinStatus.Direct;
        if (isPinned)
            Retentions++;
        StoreOrOmit(pin, (pin.IsSatisfiedBy(found) ? pin : WithoutCopy(pin)) with
        {
            // A retained row describes the copy, so that a root block does not count as all of a recursive pin.
            MaxDepth = found == IpfsPinStatus.Direct ? 0 : pin.MaxDepth,
            State = pin.State == TrackedPinState.Sharded ? pin.State : isPinned ? TrackedPinState.Retained : TrackedPinState.Remote,
            MayBePinned = false,
            RetryAt = null,
            Attempts = 0,
            Error = string.Empty,
            IpfsUnavailable = false,
        });
    }
}
