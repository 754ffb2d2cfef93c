namespace Cluster.Tracker.Evidence;

/// <summary>
/// The result of a check for another peer: every block has been hashed since the copy arrived, and was still there with its size. A file
/// can vanish at any time after its hash, so this must be far more recent than the hash. Times are readings of the monotonic clock.
/// </summary>
/// <param name="SeenSince">No block was last seen before this time.</param>
/// <param name="AskedSince">The start of the first of the checks that peers have asked for one after the other.</param>
/// <param name="EndedAt">The end of the check.</param>
public sealed record BlockPresence(TimeSpan SeenSince, TimeSpan AskedSince, TimeSpan EndedAt)
{
    /// <summary>A peer that waits for a release normally asks twice a minute.</summary>
    private static readonly TimeSpan MinTtl = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan MaxAskingPause = TimeSpan.FromDays(1);

    /// <summary>A drain tells its age in whole seconds, and its request takes time to arrive.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    /// <summary>Returns the result of a check that ends now.</summary>
    public static BlockPresence Create(TimeSpan seenSince, BlockPresence? earlier, TimeSpan now) =>
        new(seenSince, earlier is not null && now - earlier.EndedAt < MaxAskingPause ? earlier.AskedSince : seenSince, now);

    /// <summary>
    /// Returns whether a release may rely on this. The time grows with that which the checks have taken, so that the results of several
    /// holders overlap in the end, however large the pin is and however seldom the other peer asks.
    /// </summary>
    public bool CoversRelease(TimeSpan now) => now - EndedAt < MinTtl + (EndedAt - AskedSince);

    /// <summary>Returns whether all blocks were seen after the start of a drain that has lasted for a given time.</summary>
    public bool CoversDrain(TimeSpan waited, TimeSpan now) => now - SeenSince <= waited + Tolerance;
}
