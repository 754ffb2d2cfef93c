using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Evidence;

/// <summary>Decides which facts about a copy survive a change of its row.</summary>
internal static class CopyRows
{
    /// <summary>Gives a complete pin its state. A damaged copy has failed, but it is healed and not pinned again.</summary>
    public static TrackedPin WithStateOfCopy(TrackedPin pin) => pin with
    {
        State = pin.IsDamaged ? TrackedPinState.PinError : TrackedPinState.Pinned,
        Error = pin.IsDamaged ? $"the copy is damaged: {pin.Verification!.Damage}" : string.Empty,
        NeededVersions = pin.IsDamaged ? pin.NeededVersions : [],
        Attempts = 0,
        Priority = false,
        Queueing = default,
        RetryAt = pin is { State: TrackedPinState.Pinned, IsDamaged: false } ? pin.RetryAt : null,
        LacksSpace = false,
        MayBeLost = false,
    };

    /// <summary>Carries size and checks over to the row of a rewritten record, so that a rename neither hides damage nor delays.</summary>
    public static TrackedPin WithCopy(TrackedPin row, TrackedPin? before)
    {
        if (before is null or { State: TrackedPinState.UnexpectedlyUnpinned })
            return row;
        if (before.MaxDepth == 0 != (row.MaxDepth == 0))
            return before.IsDamaged ? row with { Verification = before.Verification, IsCheckUrgent = true } : row;
        return row with
        {
            Size = before.Size,
            Verification = before.Verification,
            CheckedAt = before.CheckedAt ?? (before.HasCopy ? before.Since : null),
            IsCheckUrgent = before.IsCheckUrgent,
        };
    }

    public static TrackedPin WithoutCopy(TrackedPin pin) =>
        pin with { Size = 0, Verification = null, CheckedAt = null, IsCheckUrgent = false };

    /// <summary>
    /// Returns whether a write only moves other copies of a pinned item: unlike a user's write, it keeps the timestamp. Queued again,
    /// the copy would not count until its turn, and each write of a move would cost a release delay and a hash.
    /// </summary>
    public static bool IsReallocation(TrackedPin before, PinsetEntry wanted) =>
        before.State == TrackedPinState.Pinned && before.Created == wanted.Created && before.PinUpdate == wanted.PinUpdate
        && !before.Details.Span.SequenceEqual(wanted.Details.Span);
}
