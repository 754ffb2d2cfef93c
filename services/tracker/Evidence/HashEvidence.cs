using Ipld;

namespace Cluster.Tracker.Evidence;

/// <summary>A hash of one copy, in one store, during one life. Only this lets another peer give up its own copy.</summary>
/// <param name="Cid">The content.</param>
/// <param name="CopySince">The date of the copy's row. It only identifies the copy, because a new fetch or a healing changes it.</param>
/// <param name="Life">The number of the <see cref="StoreLife"/>, which belongs to exactly one store.</param>
/// <param name="StartedAt">The reading of the monotonic clock at the oldest hash of a block. It has no meaning in another life.</param>
public sealed record HashEvidence(Cid Cid, DateTimeOffset CopySince, long Life, TimeSpan StartedAt)
{
    /// <summary>The last check that has also seen every block; null if none has since the pin last began to move.</summary>
    public BlockPresence? Presence { get; init; }
}
