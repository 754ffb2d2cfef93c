using Ipld;

namespace Cluster.Tracker.Evidence;

/// <summary>
/// One unbroken period in which this peer holds a copy, with the demands on its next check. The connector notes the number with each hash
/// of a block, and lets other copies share that hash only for as long as the period lasts.
/// </summary>
/// <param name="Cid">The content.</param>
/// <param name="Number">Is never 0, and is never used again.</param>
/// <param name="CopySince">The date of the copy's row. The period has ended if the row has another one.</param>
/// <param name="IsDirect">Whether the copy is only the root block.</param>
public sealed record HeldCopy(Cid Cid, ulong Number, DateTimeOffset CopySince, bool IsDirect)
{
    /// <summary>No earlier hash counts, because a user has asked for a check at this time, or because one has found damage.</summary>
    public DateTimeOffset HashesSince { get; init; }

    /// <summary>The first request of a release that is waiting for the hash; the default value if there is none.</summary>
    public DateTimeOffset AskedSince { get; init; }

    /// <summary>The last request of that release, to within an hour.</summary>
    public DateTimeOffset AskedAt { get; init; }

    /// <summary>The connector's table of blocks in which a check has left the rows of the whole copy; null if none has.</summary>
    public long? TableId { get; init; }
}

/// <summary>What the tracker stores about the scrubs of all copies.</summary>
/// <param name="HashesSince">The start of the last scrub of all copies that a user has asked for. No earlier hash counts.</param>
/// <param name="TableId">The connector's table of blocks that is being filled.</param>
/// <param name="FilledUpTo">The order in the routine queue before which all copies have their rows in that table.</param>
/// <param name="DamageNumber">The connector's number for the last check that has found damage.</param>
public sealed record ScrubState(DateTimeOffset HashesSince = default, long TableId = 0, long FilledUpTo = 0, long DamageNumber = 0);

/// <summary>What the one who waits for a check needs beyond what a scrub does.</summary>
/// <param name="Since">The oldest hash that counts.</param>
/// <param name="SinceBeforeRestart">The oldest hash of an earlier life that counts if its file is still there; null if none does.</param>
public sealed record HashNeed(DateTimeOffset Since, DateTimeOffset? SinceBeforeRestart = null)
{
    /// <summary>Every block must have been read, or seen with its size, since this time; null if its hash is enough.</summary>
    public DateTimeOffset? SeenSince { get; init; }
}
