namespace Cluster.Pinset.Journal;

/// <summary>Kinds of entries. The numbers are stored. The body is a pin's record unless a kind says otherwise.</summary>
public enum JournalKind : byte
{
    /// <summary>A pin is new.</summary>
    Added = 1,

    /// <summary>A pin was put again, perhaps with other options.</summary>
    Updated = 2,

    /// <summary>Only the allocations of a pin have changed.</summary>
    Moved = 3,

    /// <summary>A pin was removed.</summary>
    Removed = 4,

    /// <summary>The whole pinset was replaced. There is no body.</summary>
    Replaced = 5,

    /// <summary>Something happened outside the pinset. The body is the writer's description.</summary>
    Observed = 6,

    /// <summary>As <see cref="Observed"/>, but it is news only for the owner, or without one for those who see all pins.</summary>
    Confirmed = 7,

    /// <summary>The owner has requested a content.</summary>
    RequestAdded = 8,

    /// <summary>The request of the owner was removed.</summary>
    RequestRemoved = 9,

    /// <summary>The request of the owner was given up, or an administrator has unpinned its content.</summary>
    RequestFailed = 10,

    /// <summary>The options of a pin have changed because its requests have. No user has written them.</summary>
    Recomputed = 11,

    /// <summary>The owner has requested a content again, perhaps with other options.</summary>
    RequestUpdated = 12,

    /// <summary>
    /// A user, a key, a site or a denial has changed. The body is an <see cref="AuditedChange"/>. For a removed version, the reason is the
    /// name of its site. Earlier releases skip this kind, so they show it to no reader.
    /// </summary>
    Audited = 13,
}

/// <summary>One entry of the <see cref="EventJournal"/>.</summary>
public readonly record struct JournalEntry(JournalKind Kind, ReadOnlyMemory<byte> Body, string Owner = "", string Reason = "")
{
    /// <summary>Number of the change of the pinset; 0 if the entry is none.</summary>
    public ulong Sequence { get; init; }

    /// <summary>The place after the entry. Set by the journal.</summary>
    public JournalPosition Position { get; init; }

    /// <summary>Time of the write. Set by the journal.</summary>
    public DateTimeOffset Time { get; init; }
}
