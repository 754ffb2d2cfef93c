using Cluster.Model;

namespace Cluster.Consensus.Census;

/// <summary>The terms of a <see cref="StopCheck"/>. The defaults are those of <c>peers ok-to-stop</c>.</summary>
public sealed record StopCheckOptions
{
    /// <summary>Returns whether a reported copy of a pin counts only after its holder has hashed it.</summary>
    public Func<PinCensus, bool> NeedsHash { get; init; } = static _ => true;

    /// <summary>Whether holders are asked to hash. A plan only counts the pins for which that would be needed.</summary>
    public bool RequestsHashes { get; init; } = true;

    /// <summary>Returns whether a copy must also be as old as <c>release_delay</c>, so that it has reached the disk.</summary>
    public Func<Pin, bool> NeedsReleaseDelay { get; init; } = static _ => false;

    /// <summary>Whether the peers leave for good, so that a holder must have seen its blocks since the job began.</summary>
    public bool IsDrain { get; init; }

    /// <summary>How long the job has been running. The hashes that it has caused stay valid.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>The total time for which one check waits for holders that are hashing.</summary>
    public TimeSpan HashTimeout { get; init; } = TimeSpan.FromSeconds(10);
}
