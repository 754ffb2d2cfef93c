using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Services;

/// <summary>Maps rows of the index to the copies of a report.</summary>
public static class CopyReportMapper
{
    /// <summary>The time in which an IPFS daemon confirms a pin that it has already.</summary>
    private static readonly TimeSpan MaxRepinTime = TimeSpan.FromSeconds(2);

    /// <summary>The time in which the index is compared with an IPFS daemon that has returned.</summary>
    private static readonly TimeSpan MaxComparisonDelay = TimeSpan.FromMinutes(1);

    /// <summary>The states that a report lists. An allocated copy in any other state counts as good.</summary>
    public static IReadOnlyList<TrackedPinState> Exceptions { get; } =
    [
        TrackedPinState.PinQueued, TrackedPinState.PinError, TrackedPinState.UnexpectedlyUnpinned, TrackedPinState.Retained,
        TrackedPinState.UnpinQueued, TrackedPinState.Remote,
    ];

    /// <summary>Returns the copy of a row; null if the peer neither has, fetches nor misses one.</summary>
    public static ReportedCopy? ToMessage(
        TrackedPin pin, TimeSpan scrubInterval, DateTimeOffset now, RunningPin? running = null, DateTimeOffset? ipfsUpSince = null)
    {
        var (state, error) = pin.State switch
        {
            TrackedPinState.Pinned => (CopyState.Good, string.Empty),
            TrackedPinState.Retained when pin.HasCopy => (CopyState.Retained, string.Empty),
            TrackedPinState.PinQueued => (CopyState.Waiting, pin.Error),
            TrackedPinState.PinError => (CopyState.Failed, pin.Error),
            _ when pin is { State: TrackedPinState.UnexpectedlyUnpinned } or { IsKeptWithoutPin: true } =>
                (CopyState.Failed, "its IPFS daemon has lost the pin"),

            // A new mark may be wrong until its check has compared it with the pinset, and nothing watches the copy meanwhile.
            TrackedPinState.UnpinQueued => (CopyState.Unknown, "it is checking whether it still needs this copy"),
            _ => (CopyState.Unspecified, string.Empty),
        };
        if (state == CopyState.Unspecified)
            return null;
        if (pin is { IsDamaged: true, InPinset: true })
        {
            state = CopyState.Damaged;
            error = pin.Verification!.Damage;
        }

        var copy = new ReportedCopy
        {
            Cid = pin.Cid.ToByteString(),
            State = state,
            Error = error,
            Direct = pin.MaxDepth == 0,
            MayBeLost = pin.MayBeLost || pin.State == TrackedPinState.UnexpectedlyUnpinned
                || IsFormerCopyInDoubt(pin, running, ipfsUpSince, now),
            LateHolder = pin is { Queueing.IsLateHolder: true, IsAllocated: true, HasHadCopy: false },
            Since = pin.Since.ToMessage(),
            Attempts = running?.Attempts ?? pin.Attempts,
            Fetch = running is null
                ? null
                : new() { Bytes = running.Bytes, Blocks = running.Blocks, ProgressAt = running.ProgressAt.ToMessage() },
            FetchRoute = running?.Route ?? (state == CopyState.Good ? pin.Route : default),
            PausedBytes = pin.IsPaused ? pin.Queueing.PausedBytes : 0,
            Size = (ulong)pin.Size,
            CheckedAt = pin.Verification?.StartedAt.ToMessage(),
            Verified = state is CopyState.Good or CopyState.Retained
                && pin.Verification?.StartedAt is { } date && date <= now && now - date < scrubInterval,
        };
        if (state == CopyState.Failed)
            copy.LacksSpace = pin is { State: TrackedPinState.PinError, LacksSpace: true };
        return copy;
    }

    /// <summary>
    /// A new write of a record queues its pin again, and no comparison with the IPFS daemon looks at a queued pin. A copy that was lost
    /// around that time would therefore pass for a first fetch. Most such pins are only renamed and complete at once, so the copy is in
    /// doubt only if its pin does not, or if the IPFS daemon has restarted and may not have been compared before the write.
    /// </summary>
    private static bool IsFormerCopyInDoubt(TrackedPin pin, RunningPin? running, DateTimeOffset? ipfsUpSince, DateTimeOffset now) =>
        pin is { HasCopy: false, CheckedAt: { } checkedAt }
        && (pin.Attempts > 0
            || (running is not null && (running.Blocks > 0 || now - running.ProgressAt >= MaxRepinTime))
            || (checkedAt < ipfsUpSince && pin.Since < ipfsUpSince + MaxComparisonDelay));
}
