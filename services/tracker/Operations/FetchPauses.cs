using Ipld;

namespace Cluster.Tracker.Operations;

/// <summary>
/// Pauses the first fetches of users who are over their quota. A paused row stays queued but has no operation, so it takes no slot, keeps
/// its blocks and does not count as failed, which a repair would act on. Not thread-safe.
/// </summary>
public sealed class FetchPauses(IPinIndex index, OperationTracker core)
{
    /// <summary>The text in the status of a paused pin.</summary>
    public const string Reason = "the fetch is paused, because its owner is over the quota of bytes";

    /// <summary>The time after which a pause ends unless it is renewed.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromMinutes(2);

    /// <summary>Begins or renews a pause. It does nothing if the content may have had a copy, as in any repair or move.</summary>
    public void Pause(Cid cid, DateTimeOffset now)
    {
        if (!index.TryGet(cid, out var pin) || !IsFirstFetch(pin))
            return;

        // Every trusted peer renews the pause every few seconds, which need not cost a write each time.
        if (pin.IsPaused && pin.RetryAt - now > Length / 2)
            return;
        var operation = core.Scheduler.Find(cid);
        var facts = pin.Queueing with { PausedBytes = operation?.Bytes ?? pin.Queueing.PausedBytes };
        core.Scheduler.Cancel(operation, now);
        index.Replace(pin, pin with
        {
            State = TrackedPinState.PinQueued,
            Since = pin.IsPaused ? pin.Since : now,
            Error = Reason,
            RetryAt = now + Length,
            Queueing = facts,
        });
        core.Scheduler.StartNext(now);
    }

    /// <summary>Ends a pause, if there is one.</summary>
    public void Resume(Cid cid, DateTimeOffset now)
    {
        if (index.TryGet(cid, out var pin) && pin.IsPaused && core.Requeue(pin, now))
            core.Scheduler.StartNext(now);
    }

    /// <summary>Returns whether a pause outlasts a new write of the record. Its owner cannot end it by pinning again.</summary>
    internal static bool Continues(TrackedPin before, TrackedPin after) =>
        before.IsPaused && IsFirstFetch(after) && after.Queueing.Owner == before.Queueing.Owner
        && after.Queueing.OtherOwners.Count == 0;

    private static bool IsFirstFetch(TrackedPin pin) =>
        pin.State is TrackedPinState.PinQueued or TrackedPinState.PinError
        && pin is { MayBeLost: false, HasHadCopy: false, Queueing: { IsRepair: false, IsMoving: false } };
}
