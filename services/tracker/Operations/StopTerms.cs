namespace Cluster.Tracker.Operations;

/// <summary>The terms of a confirmation that lets another peer stop, as opposed to one that lets it unpin.</summary>
/// <param name="AfterReleaseDelay">Whether the copy must be as old as <see cref="TrackerOptions.ReleaseDelay"/>.</param>
/// <param name="Waited">How long the caller has been waiting. Hashing a large repository may take longer than a result is valid.</param>
public sealed record StopTerms(bool AfterReleaseDelay, TimeSpan Waited)
{
    /// <summary>Whether the other peer leaves for good.</summary>
    public bool IsDrain { get; init; }
}
