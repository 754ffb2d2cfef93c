namespace Cluster.Simulation.Tests.Clusters;

/// <summary>What the users can know about a wish from the answers that they got.</summary>
internal enum WishState
{
    /// <summary>The content must be kept for it.</summary>
    Standing,

    /// <summary>It may have been replaced or removed, so it neither requires nor forbids keeping the content.</summary>
    Doubtful,

    /// <summary>It is no reason to keep the content.</summary>
    Ended,
}

/// <summary>An acknowledged call, and the position in the pinset that its peer had reached with it.</summary>
internal sealed record Acknowledgement(byte[] Position)
{
    public static Acknowledgement From(Machine machine) => new(machine.Replica!.GetPosition());

    /// <summary>Returns true if a machine certainly knows of the call.</summary>
    public bool IsKnownTo(Machine machine) => machine.Replica?.Includes(Position) == true;
}

/// <summary>One acknowledged wish of one party to keep a content.</summary>
/// <param name="party">The administrator, a user, or the ID of a request of the Pinning Service API.</param>
/// <param name="acknowledgement">The call that made it.</param>
internal sealed class Wish(string party, Acknowledgement acknowledgement)
{
    public const string Administrator = "the administrator";

    /// <summary>The number of copies for the replication factor -1.</summary>
    public const int AllPeers = int.MaxValue;

    public string Party => party;

    public Acknowledgement Acknowledgement => acknowledgement;

    public WishState State { get; set; }

    /// <summary>The least number of copies that the pin must ask for while the wish stands.</summary>
    public int MinCopies { get; set; }

    /// <summary>The highest number of copies that the pin may ask for because of this wish.</summary>
    public int MaxCopies { get; set; }

    /// <summary>Whether it asks for the root block alone.</summary>
    public bool IsDirect { get; init; }

    /// <summary>Whether its claim may be direct, also because it has copied its options or has raced with a direct wish.</summary>
    public bool MayBeDirect { get; set; }

    /// <summary>The user whose quota the content counts against; null for none.</summary>
    public string? Payer { get; set; }

    /// <summary>The earlier wishes of its party that it has certainly overwritten.</summary>
    public List<Wish> Overwritten { get; } = [];

    /// <summary>Whether it is a request that another one has replaced. Such a request lasts until its successor has its copies.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>The time of the run until which the content is wanted.</summary>
    public TimeSpan WantedUntil { get; set; } = TimeSpan.MaxValue;

    /// <summary>The expiry that the peer has acknowledged. An upload can get a later one than it asks for.</summary>
    public TimeSpan Expiry { get; init; } = TimeSpan.MaxValue;

    /// <summary>Whether it is an earlier wish that the restore of a backup has written again, or may have.</summary>
    public bool IsRestored { get; init; }

    public bool HasBegunToExpire { get; set; }

    /// <summary>
    /// Whether every removal of another wish knew of this one. Otherwise the bytes have only the promises of the
    /// <see cref="DeletionOracle"/>.
    /// </summary>
    public bool ProtectsBytes { get; set; }

    /// <summary>Whether no copy of the content can have been spare because of a removal when the wish was acknowledged.</summary>
    public bool PrecedesRemovals { get; set; }

    /// <summary>The running time of the acknowledgement; null for a wish that a restore has written.</summary>
    public TimeSpan? AcknowledgedAt { get; set; }

    /// <summary>The running time at which all machines were first seen to know the wish.</summary>
    public TimeSpan? KnownToAllAt { get; set; }

    /// <summary>Returns whether a partition has separated a machine from the accepting peer ever since the call began.</summary>
    public Predicate<Machine> IsHiddenFrom { get; init; } = static _ => false;

    /// <summary>Returns the number of copies for a minimum replication factor.</summary>
    public static int ToCopies(int factor) => factor < 0 ? AllPeers : factor;
}
