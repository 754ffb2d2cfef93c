using Ipld;

namespace Cluster.Tracker.Operations;

/// <summary>Position of a copy in its queue. With the queue alone it is the position before the first copy.</summary>
public readonly record struct ScrubPosition(ScrubQueue Queue, long Order = 0, Cid Cid = default)
{
    private static readonly TimeSpan MinHealingBackoff = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxHealingBackoff = TimeSpan.FromHours(6);

    /// <summary>Returns the position of an item; null if it has no copy.</summary>
    public static ScrubPosition? FromPin(TrackedPin? pin)
    {
        if (pin is not { HasCopy: true })
            return null;
        var checkedAt = (pin.CheckedAt ?? pin.Since).UtcTicks;

        // Waiting for as long as the damage has lasted doubles the backoff with each attempt.
        var backoff = Math.Clamp(checkedAt - pin.Since.UtcTicks, MinHealingBackoff.Ticks, MaxHealingBackoff.Ticks);
        return (pin.IsDamaged, pin.IsCheckUrgent) switch
        {
            (false, false) => new(ScrubQueue.Routine, checkedAt, pin.Cid),
            (false, true) => new(ScrubQueue.Urgent, long.MaxValue - checkedAt, pin.Cid),
            (true, true) => new(ScrubQueue.Healing, checkedAt, pin.Cid),
            (true, false) => new(ScrubQueue.Damaged, checkedAt + backoff, pin.Cid),
        };
    }

    /// <summary>Returns the time until the copy is due; zero or less if it is.</summary>
    public TimeSpan GetDelay(TimeSpan scrubInterval, DateTimeOffset now) => Queue switch
    {
        ScrubQueue.Routine when scrubInterval == TimeSpan.Zero => TimeSpan.MaxValue,
        ScrubQueue.Routine => TimeSpan.FromTicks(Order - now.UtcTicks) + scrubInterval,
        ScrubQueue.Damaged => TimeSpan.FromTicks(Order - now.UtcTicks),
        _ => TimeSpan.Zero,
    };
}
