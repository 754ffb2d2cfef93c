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
        Stage = pin is { IsDamaged: true, MayBeWider: true } ? SpareStage.Due : pin.Stage,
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

    /// <summary>Returns whether the IPFS daemon may have the blocks of an item without its pin, so that only a row keeps them.</summary>
    public static bool HasLostPin(TrackedPin? pin) => pin switch
    {
        { State: TrackedPinState.UnexpectedlyUnpinned } => true,

        // The blocks of a first fetch that does not fit must not keep the disk full.
        { LacksSpace: true, HasHadCopy: false } => false,

        // A direct pin satisfies such a row, so no comparison notices that the recursive one has gone.
        { MayBeWider: true } => true,
        { State: TrackedPinState.Remote or TrackedPinState.Retained } => pin.MayBeLost,
        { HasCopy: true } => false,

        // A lost pin is soon queued again, and may have been queued already when it was lost. The pin of a removed item is not watched.
        { State: TrackedPinState.PinQueued or TrackedPinState.PinError } or { InPinset: false } => pin.MayBeLost || pin.HasHadCopy,
        _ => false,
    };

    /// <summary>Returns whether the IPFS daemon may have the blocks of a recursive pin, with or without that pin.</summary>
    public static bool MayHaveAllBlocks(TrackedPin? pin) =>
        pin is { MayBeWider: true } || (pin is { MaxDepth: not 0 } && (pin.HasCopy || HasLostPin(pin)));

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
