using Ipld;

namespace Cluster.Tracker.Operations;

// Checks of copies. A damaged copy has failed, but is healed and not pinned again: the IPFS daemon still has its pin.
public sealed partial class OperationTracker
{
    private DateTimeOffset _restartedAt;
    private CheckSelection? _selection;

    /// <summary>Whether <see cref="QueueSelectedChecks"/> has work.</summary>
    public bool IsSelectingChecks => _selection is not null;

    /// <summary>Makes the check of a copy urgent, or its healing if it is damaged. Returns false if there is no copy.</summary>
    public bool RequestCheck(Cid cid)
    {
        if (!index.TryGet(cid, out var pin) || !pin.HasCopy)
            return false;
        index.Replace(pin, pin with { IsCheckUrgent = true, RetryAt = pin.State == TrackedPinState.PinError ? null : pin.RetryAt });
        return true;
    }

    /// <summary>Selects the copies that were written since a time, and all damaged ones, for <see cref="QueueSelectedChecks"/>.</summary>
    public void SelectChecks(DateTimeOffset writtenSince, DateTimeOffset now)
    {
        if (_selection?.WrittenSince < writtenSince)
            writtenSince = _selection.WrittenSince;
        _selection = new CheckSelection(writtenSince, now, new ScrubPosition(ScrubQueue.Routine, writtenSince.UtcTicks));
    }

    /// <summary>Makes the checks of the next selected copies urgent.</summary>
    public void QueueSelectedChecks(int limit)
    {
        if (_selection is not { } selection)
            return;
        var page = index.PageScrubQueue(selection.After, limit);
        foreach (var pin in page)
        {
            if ((pin.CheckedAt ?? pin.Since) <= selection.At && (pin.IsDamaged || pin.Since >= selection.WrittenSince))
                RequestCheck(pin.Cid);
        }

        _selection = page.Count == limit ? selection with { After = ScrubPosition.FromPin(page[^1])!.Value }
            : selection.After.Queue == ScrubQueue.Routine ? selection with { After = new ScrubPosition(ScrubQueue.Damaged) }
            : null;
    }

    /// <summary>Stores the result of a verification. Returns false if the item has changed since its start.</summary>
    /// <param name="cid">The content.</param>
    /// <param name="verification">The result.</param>
    /// <param name="now">The current time.</param>
    /// <param name="bytes">Bytes that were read; they are the size of a whole copy that has none yet.</param>
    public bool Verified(Cid cid, Verification verification, DateTimeOffset now, long bytes = 0)
    {
        ArgumentNullException.ThrowIfNull(verification);
        if (!index.TryGet(cid, out var pin) || !pin.HasCopy || pin.HasChangedAfter(verification.StartedAt, now))
            return false;
        var isDamaged = verification.Damage.Length > 0;
        var row = pin with
        {
            Verification = verification,
            CheckedAt = verification.StartedAt,
            IsCheckUrgent = isDamaged && !pin.IsDamaged,
            Size = pin.Size > 0 || isDamaged ? pin.Size : bytes,

            // Healed blocks are as young as fetched ones, for the release delay and for the checks after a restart.
            Since = isDamaged == pin.IsDamaged ? pin.Since : verification.StartedAt,
        };
        index.Replace(pin, pin.State == TrackedPinState.Retained ? row : WithStateOfCopy(row));
        return true;
    }

    private static TrackedPin WithStateOfCopy(TrackedPin pin) => pin with
    {
        State = pin.IsDamaged ? TrackedPinState.PinError : TrackedPinState.Pinned,
        Error = pin.IsDamaged ? $"the copy is damaged: {pin.Verification!.Damage}" : string.Empty,
        NeededVersions = pin.IsDamaged ? pin.NeededVersions : [],
        Attempts = 0,
        Priority = false,
        RetryAt = pin is { State: TrackedPinState.Pinned, IsDamaged: false } ? pin.RetryAt : null,
        IpfsUnavailable = false,
        LacksSpace = false,
        MayBeLost = false,
    };

    /// <summary>Carries size and checks over to the row of a rewritten record, so that a rename neither hides damage nor delays.</summary>
    private static TrackedPin WithCopy(TrackedPin row, TrackedPin? before)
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

    private static TrackedPin WithoutCopy(TrackedPin pin) =>
        pin with { Size = 0, Verification = null, CheckedAt = null, IsCheckUrgent = false };

    /// <summary>Handles a start of the tracker or of the IPFS daemon, which may follow a power cut.</summary>
    private void Restarted(DateTimeOffset now)
    {
        _restartedAt = now;
        var outage = Math.Min(index.Copies.LastCheck.UtcTicks, now.UtcTicks);
        if (index.Copies.Count > 0)
            SelectChecks(new DateTimeOffset(Math.Max(0, outage - settings.RecentPinAge.Ticks), TimeSpan.Zero), now);
    }

    /// <summary>Whether a pin may have reused blocks from before a restart: it was interrupted, or the index lost its completion.</summary>
    private bool SpansRestart(TrackedPin pin, DateTimeOffset startedAt) =>
        IsBeforeRestart(pin.Created) && startedAt - _restartedAt < settings.RecentPinAge;

    /// <summary>
    /// Returns whether content that is to be fetched may have had a copy before. A peer with a replaced disk remembers nothing, and can
    /// only tell that the pin was made before its start. The receiver of a move must assume it too, because a drain drops a holder
    /// that has lost its copy, and with it the only peer that knew.
    /// If a pin is dated more than a minute ahead, some clock is wrong, so the pin may be older than the start too.
    /// </summary>
    private bool MayBeLost(PinsetEntry wanted, TrackedPin? before, DateTimeOffset now) => before is null
        ? wanted.IsMoving || IsBeforeRestart(wanted.Created) || wanted.Created - now > TimeSpan.FromMinutes(1)
        : before.MayBeLost || before.State == TrackedPinState.UnexpectedlyUnpinned || (wanted.IsMoving && !before.HasCopy);

    /// <remarks>Records have whole seconds, so one of the restart's own second may be younger than the restart.</remarks>
    private bool IsBeforeRestart(DateTimeOffset created) => _restartedAt - created >= TimeSpan.FromSeconds(1);

    private sealed record CheckSelection(DateTimeOffset WrittenSince, DateTimeOffset At, ScrubPosition After);
}
