namespace Cluster.Connector.Blocks;

/// <summary>Says when a block, or all blocks of a subtree, were read from the store and found whole.</summary>
/// <remarks>All times are readings of the <see cref="TableClock"/>.</remarks>
internal sealed record HashMark
{
    /// <summary>The oldest hash.</summary>
    public required long HashedAt { get; init; }

    /// <summary>The oldest time at which a block was last known to be stored, from its hash or from a look at its file.</summary>
    public required long SeenAt { get; init; }

    /// <summary>The newest hash of a block that may not have reached the disk yet; 0 if there is none.</summary>
    public long YoungAt { get; init; }

    /// <summary>The start of the walk that has made the mark of a subtree. For a single block it is the time of its hash.</summary>
    public required long MadeAt { get; init; }

    /// <summary>Whether the subtree has a hash that did not count, or was in doubt, when this mark was made.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>The size of the subtree, in which a repeated block counts each time. It serves only to show progress.</summary>
    public long Bytes { get; init; }

    /// <summary>A copy that has contained the blocks since their hashes, by the tracker's number for it; 0 if there is none.</summary>
    public ulong FirstCopy { get; init; }

    /// <summary>Another such copy, so that the mark outlasts the removal of either an old or a new version.</summary>
    public ulong LastCopy { get; init; }

    /// <summary>Returns this mark in the place of an older one. The copies that have held the blocks since then still do.</summary>
    public HashMark After(HashMark? older) => FirstCopy == 0
        ? this with { FirstCopy = older?.FirstCopy ?? 0, LastCopy = older?.LastCopy ?? 0 }
        : this with { LastCopy = older?.FirstCopy == FirstCopy ? older.LastCopy : older?.FirstCopy ?? 0 };

    /// <summary>Returns the mark of this subtree together with one more part.</summary>
    public HashMark Add(HashMark part) => this with
    {
        HashedAt = Math.Min(HashedAt, part.HashedAt),
        SeenAt = Math.Min(SeenAt, part.SeenAt),
        YoungAt = Math.Max(YoungAt, part.YoungAt),
        IsInDoubt = IsInDoubt || part.IsInDoubt,
        Bytes = Math.Min(Bytes + part.Bytes, long.MaxValue / 2),
    };
}
