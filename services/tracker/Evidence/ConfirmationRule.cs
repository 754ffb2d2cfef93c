using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Evidence;

/// <summary>Decides whether the local peer vouches for its copy, so that another peer may release its own or stop.</summary>
internal static class ConfirmationRule
{
    /// <param name="pin">The row of the content; null if there is none.</param>
    /// <param name="direct">Whether the root block is enough.</param>
    /// <param name="stop">The terms if the request is for a stop or a drain; null for a release.</param>
    /// <param name="checks">The checks of the local copies.</param>
    /// <param name="options">The required ages.</param>
    /// <param name="now">The time of day.</param>
    public static CopyStatus Judge(
        TrackedPin? pin, bool direct, StopTerms? stop, CopyChecks checks, TrackerOptions options, DateTimeOffset now)
    {
        if (pin is not { InPinset: true } || pin.State is TrackedPinState.Remote or TrackedPinState.Retained or TrackedPinState.Sharded)
            return CopyStatus.NotAllocated;
        if (pin.IsDamaged)
            return CopyStatus.Damaged;
        if (pin.State != TrackedPinState.Pinned || (pin.MaxDepth == 0 && !direct))
            return CopyStatus.NotPinned;
        if (stop is not { AfterReleaseDelay: false } && checks.Life.GetCopyAge(pin) < options.ReleaseDelay)
            return CopyStatus.TooRecent;
        if (stop is not null && (pin.IsCheckUrgent || checks.IsSelecting))
            return CopyStatus.Unverified;

        // A stop gives up no bytes, and a rolling restart must not hash every repository after each step. So a stop also accepts the date
        // of an earlier life's hash. The checks of the copies that a restart puts in doubt are urgent, which is tested above.
        var age = checks.Life.GetHashAge(pin) ?? (stop is { IsDrain: false } ? GetAgeByDate(pin, options, now) : null);
        var waited = stop?.Waited ?? checks.Shared.ContinueRelease(pin, now);
        return age < options.VerificationTtl + waited && HasSeenBlocks(pin, stop, checks.Life)
            ? CopyStatus.Confirmed
            : CopyStatus.Unverified;
    }

    private static bool HasSeenBlocks(TrackedPin pin, StopTerms? stop, StoreLife life) => stop switch
    {
        null => life.FindPresence(pin)?.CoversRelease(life.Monotonic) == true,
        { IsDrain: true } => life.FindPresence(pin)?.CoversDrain(stop.Waited, life.Monotonic) == true,
        _ => true,
    };

    private static TimeSpan? GetAgeByDate(TrackedPin pin, TrackerOptions options, DateTimeOffset now) =>
        pin.Verification is { StartedAt: var date } && date >= pin.Since && !options.IsInFuture(date, now) ? now - date : null;
}
