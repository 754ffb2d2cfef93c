using Ipld;

namespace Cluster.Tracker.Operations;

// Copy before release, on an allocated peer.
public sealed partial class OperationTracker
{
    /// <summary>Handles the request of a peer that retains a copy. A failed pin is queued again, because that peer is a source.</summary>
    /// <param name="cid">The content.</param>
    /// <param name="direct">Whether the root block is enough.</param>
    /// <param name="ipfsUpSince">Time since which the IPFS daemon has been available. A power cut may have emptied blocks before.</param>
    /// <param name="now">The current time.</param>
    /// <param name="stop">The terms if the request is for a stop; null for a release.</param>
    public CopyStatus ConfirmCopy(Cid cid, bool direct, DateTimeOffset ipfsUpSince, DateTimeOffset now, StopTerms? stop = null)
    {
        if (InSnapshot || !index.TryGet(cid, out var pin)
            || pin is { InPinset: false } or { State: TrackedPinState.Remote or TrackedPinState.Retained or TrackedPinState.Sharded })
        {
            return CopyStatus.NotAllocated;
        }

        if (pin.IsDamaged)
            return CopyStatus.Damaged;
        if (pin.State == TrackedPinState.PinError && now - pin.Since >= settings.Backoff(pin.Attempts))
            Recover(cid, now);
        if (pin.State != TrackedPinState.Pinned || (pin.MaxDepth == 0 && !direct))
            return CopyStatus.NotPinned;
        if (now - pin.Since < settings.ReleaseDelay && stop is not { AfterReleaseDelay: false })
            return CopyStatus.TooRecent;
        if (pin.Verification is not { } last || last.StartedAt < pin.Since)
            return CopyStatus.Unverified;

        // A rolling restart must not hash every repository after each step. So a stop doubts only the copies that were written shortly
        // before an outage, whose checks the restart has made urgent.
        var isDoubtful = stop is null ? last.StartedAt < ipfsUpSince : pin.IsCheckUrgent || IsSelectingChecks;
        var isExpired = now - last.StartedAt >= settings.VerificationTtl + (stop?.Waited ?? TimeSpan.Zero);
        return isDoubtful || isExpired ? CopyStatus.Unverified : CopyStatus.Confirmed;
    }

    /// <summary>
    /// Returns whether a write only moves other copies of a pinned item: unlike a user's write, it keeps the timestamp. Queued again,
    /// the copy would not count until its turn, and each write of a move would cost a release delay and a hash.
    /// </summary>
    private static bool IsReallocation(TrackedPin before, PinsetEntry wanted) =>
        before.State == TrackedPinState.Pinned && before.Created == wanted.Created && before.PinUpdate == wanted.PinUpdate
        && !before.Details.Span.SequenceEqual(wanted.Details.Span);
}
