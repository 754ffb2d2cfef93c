namespace Cluster.Tracker.Deletion;

/// <summary>The reason why a copy was marked as spare.</summary>
public enum SpareKind
{
    /// <summary>The pinset does not list the content.</summary>
    Removed,

    /// <summary>The pinset allocates the content to other peers.</summary>
    Moved,

    /// <summary>The pinset wants only the root block, so the blocks below it count as removed.</summary>
    Narrowed,
}

/// <summary>The facts about one copy for the <see cref="DeletionRule"/>. With the default values, the rule keeps the copy.</summary>
public sealed record DeletionFacts(SpareKind Kind)
{
    public bool IsInRetention { get; init; }

    public bool IsInGrace { get; init; }

    /// <summary>Whether a later version that is not whole yet may need the blocks.</summary>
    public bool IsNeededByUpdate { get; init; }

    /// <summary>Whether the record has changed during the check, or the check has taken too long.</summary>
    public bool IsVoid { get; init; }

    /// <summary>Whether the pinset, which is read at the end of the check, agrees with <see cref="Kind"/>.</summary>
    public bool MatchesPinset { get; init; }

    /// <summary>The obstacle of an upload that is not settled; null without such an upload.</summary>
    public Obstacle? UnsettledUpload { get; init; }

    /// <summary>The reason why too few allocated peers have confirmed copies; null if enough have, or if none are needed.</summary>
    public string? Unconfirmed { get; init; }

    /// <summary>Set on a volunteer for a listed pin that it is free to choose; null for every other copy.</summary>
    public Displacement? Displacement { get; init; }

    public Round? Round { get; init; }

    /// <summary>Whether the content was purged or the disk is full.</summary>
    public bool IsUrgent { get; init; }
}

/// <summary>The facts about a volunteer's copy of a pin on all peers, which has no allocations that could confirm it.</summary>
/// <param name="IsSkipped">Whether the volunteer has decided against the pin.</param>
/// <param name="Unconfirmed">The reason why no trusted peer has confirmed a copy; null if one has.</param>
public sealed record Displacement(bool IsSkipped, string? Unconfirmed);

/// <summary>The result of merging the changes of all known members.</summary>
public sealed record Round(IReadOnlyList<MissingMember> Missing, bool HasMajority);

/// <summary>A member whose changes a round could not merge.</summary>
public sealed record MissingMember(string Peer, TimeSpan Silence);
