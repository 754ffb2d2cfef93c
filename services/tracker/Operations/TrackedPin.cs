using Cluster.Model;
using Cluster.Tracker.Deletion;
using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Operations;

/// <summary>A row of the index: a CID that is allocated to this peer, or that its IPFS daemon may have.</summary>
/// <remarks>
/// The meaning of several fields depends on <see cref="State"/>. These are the combinations that the tracker writes.
/// <code>
/// State                 With                  Meaning                                          RetryAt
/// PinQueued             -                     waits for its pin, or is being pinned            null
/// PinQueued             RetryAt               paused for a quota, without an operation         the end of the pause
/// PinError              -                     the pin has failed; see Error and LacksSpace     the next attempt
/// PinError              IsDamaged             is pinned, and waits for healing                 usually null
/// Pinned                -                     a good copy                                      null
/// Pinned                MaxDepth 0, RetryAt   narrowed: a recursive pin is still there; the    the end of the grace,
///                                             Stage is None in its grace, and then Due         then the next check
/// UnexpectedlyUnpinned  -                     the IPFS daemon has lost the pin                 when it is queued again
/// Remote                MayBePinned           waits for a lookup in the IPFS daemon            the next lookup
/// Remote                NeededVersions        an update that other peers have not confirmed    null after the lookup
/// Remote                MaxDepth 0, Stage Due released, but its recursive pin stays            null after the lookup
/// Retained              -                     a copy that has moved away; it may be damaged    after a failed unpin
/// Retained              MayBeLost             blocks without a pin, which count as no copy     after a failed unpin
/// Sharded               -                     the root of a sharded file                       null
/// Sharded               MayBePinned           the same, but it is or may be pinned here        until the lookup ends
/// InGrace               Stage None            removed, and can be restored                     the end of the grace
/// UnpinQueued           any Stage             removed; its check or its unpin is due           null
/// Deferred              any Stage             removed, and kept by the deletion rule           null
/// UnpinError            any Stage             removed, and the unpin has failed                the next attempt
/// </code>
/// A remote pin that fits none of its three lines has no row. Only removed rows have the stage Urgent. On any listed row, the stage Due
/// says that a recursive pin or its blocks may be left. MayBeLost occurs only with PinQueued, PinError, Remote, Retained and the removed
/// states, and MayBePinned only with Remote and Sharded. A Pinned row is never damaged, and needs no earlier versions.
/// </remarks>
public sealed record TrackedPin
{
    /// <summary>The states of the items that are not <see cref="InPinset"/>.</summary>
    public static IReadOnlyList<TrackedPinState> RemovedStates { get; } =
        [TrackedPinState.InGrace, TrackedPinState.UnpinQueued, TrackedPinState.Deferred, TrackedPinState.UnpinError];

    public required Cid Cid { get; init; }

    /// <summary>Never <see cref="TrackedPinState.Pinning"/>, <see cref="TrackedPinState.Unpinning"/> or <see cref="TrackedPinState.Unpinned"/>.</summary>
    public required TrackedPinState State { get; init; }

    /// <summary>Time of the last change of the state.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>Number of attempts of the current operation; 0 when completed.</summary>
    public int Attempts { get; init; }

    /// <summary>Whether the operation waited, or failed, as a priority pin.</summary>
    public bool Priority { get; init; }

    /// <summary>The owner and the share of the pin. It is stored only in the states PinQueued and PinError.</summary>
    public QueueFacts Queueing { get; init; }

    /// <summary>Why the last try failed; empty otherwise.</summary>
    public string Error { get; init; } = string.Empty;

    /// <summary>Time of the next automatic retry.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>Whether the last attempt failed because the IPFS daemon has no room for the content.</summary>
    public bool LacksSpace { get; init; }

    /// <summary>Whether the IPFS daemon may still have a remote item or meta pin.</summary>
    public bool MayBePinned { get; init; }

    /// <summary>Number of the last snapshot of the pinset in which the item was seen, for the sweep.</summary>
    public uint Generation { get; init; }

    public PinsetEntryType Kind { get; init; } = PinsetEntryType.Data;

    /// <summary>-1 recursive, 0 direct, more: levels.</summary>
    public int MaxDepth { get; init; } = -1;

    /// <summary>Source of an update, whose blocks the IPFS daemon may reuse.</summary>
    public Cid? PinUpdate { get; init; }

    /// <summary>The chain of versions that the item belongs to. A removed item keeps it only if it may have blocks here.</summary>
    public PinAncestry? Ancestry { get; init; }

    /// <summary>Time at which the pin was submitted.</summary>
    public DateTimeOffset Created { get; init; }

    /// <summary>The last verification of the blocks of a pinned item.</summary>
    public Verification? Verification { get; init; }

    /// <summary>Bytes of the local copy; 0 until a fetch or a verification has counted them.</summary>
    public long Size { get; init; }

    /// <summary>The way by which the blocks of the copy arrived.</summary>
    public FetchRoute Route { get; init; }

    /// <summary>Time at which the copy was last hashed, or else fetched; null if that is <see cref="Since"/>.</summary>
    public DateTimeOffset? CheckedAt { get; init; }

    /// <summary>Whether the next check, or the next attempt to heal, does not wait for its interval.</summary>
    public bool IsCheckUrgent { get; init; }

    /// <summary>
    /// Whether a missing copy may have existed before: the IPFS daemon has lost it, or the pin is older than this peer's knowledge of it.
    /// </summary>
    public bool MayBeLost { get; init; }

    /// <summary>Whether the item has a complete pin that is scrubbed, whole or damaged.</summary>
    public bool HasCopy => this is { State: TrackedPinState.Pinned } or { State: TrackedPinState.Retained, MayBeLost: false }
        or { State: TrackedPinState.PinError, IsDamaged: true };

    /// <summary>Whether <see cref="FetchPauses"/> has stopped the fetch.</summary>
    public bool IsPaused => this is { State: TrackedPinState.PinQueued, RetryAt: not null };

    /// <summary>Whether the item is allocated to others, and only this row may keep its blocks from a garbage collection.</summary>
    public bool IsKeptWithoutPin => this is { State: TrackedPinState.Remote or TrackedPinState.Retained, MayBeLost: true };

    /// <summary>Whether the item has a copy or had one. A copy that was queued again keeps only the date of its last check.</summary>
    public bool HasHadCopy => HasCopy || CheckedAt is not null;

    /// <summary>Whether the copy is known to be damaged. The item is then never <see cref="TrackedPinState.Pinned"/>.</summary>
    public bool IsDamaged => Verification is { Damage.Length: > 0 };

    /// <summary>Whether the copy itself has been read, and does not only carry the date of the hash of an upload's base.</summary>
    public bool WasRead => Verification is { } verification && verification.StartedAt == CheckedAt;

    /// <summary>Further encoded fields for statuses and pin requests; opaque here.</summary>
    public ReadOnlyMemory<byte> Details { get; init; }

    /// <summary>Whether the item is part of the pinset (and not only still to be unpinned).</summary>
    public bool InPinset =>
        State is not (TrackedPinState.UnpinQueued or TrackedPinState.UnpinError or TrackedPinState.Deferred or TrackedPinState.InGrace);

    /// <summary>Whether this peer is to hold the item.</summary>
    public bool IsAllocated =>
        State is TrackedPinState.Pinned or TrackedPinState.PinQueued or TrackedPinState.PinError or TrackedPinState.UnexpectedlyUnpinned;

    /// <summary>The reason why the copy is marked as spare; null if it is not.</summary>
    public SpareKind? Spare => this switch
    {
        { InPinset: false } => SpareKind.Removed,
        { State: TrackedPinState.Retained } => SpareKind.Moved,
        { State: TrackedPinState.Pinned, MaxDepth: 0, RetryAt: not null } => SpareKind.Narrowed,
        _ => null,
    };

    public SpareStage Stage { get; init; }

    /// <summary>Whether a recursive pin has outlived the release of the copy, because the holders keep only the root block.</summary>
    public bool KeepsRecursivePin => this is { State: TrackedPinState.Remote, MaxDepth: 0, Stage: SpareStage.Due };

    /// <summary>Whether the IPFS daemon may have more than this row describes: an earlier recursive pin, or its blocks.</summary>
    public bool MayBeWider => this is { Spare: SpareKind.Narrowed } or { InPinset: true, Stage: SpareStage.Due };

    public bool IsInGrace => State == TrackedPinState.InGrace || (Spare == SpareKind.Narrowed && Stage == SpareStage.None);

    /// <summary>
    /// The earlier versions whose blocks this item may still need: the sources of all updates since it was last whole. A listed item may
    /// also name its whole chain, as <see cref="VersionGraph"/> explains.
    /// </summary>
    public IReadOnlyList<Cid> NeededVersions { get; init; } = [];

    /// <summary>Whether the IPFS daemon determines if the item is pinned or unexpectedly unpinned.</summary>
    public bool RequiresVerification => State is TrackedPinState.Pinned or TrackedPinState.UnexpectedlyUnpinned;

    /// <summary>Returns whether the state has changed after a time, so that what was observed at that time is out of date.</summary>
    /// <remarks>A change that seems to lie in the future was made before the clock was set back, and must not hide a lost copy.</remarks>
    public bool HasChangedAfter(DateTimeOffset time, DateTimeOffset now) => Since > time && Since <= now;

    /// <summary>Returns the stored time of the search, together with the pause that follows an attempt which has found nothing.</summary>
    public TimeSpan GetSearchTime(DateTimeOffset now)
    {
        var pauseEnd = State == TrackedPinState.PinError && Queueing.IsBetweenSearches ? (RetryAt < now ? RetryAt.Value : now) : Since;
        return Queueing.SearchTime + (pauseEnd > Since ? pauseEnd - Since : TimeSpan.Zero);
    }

    /// <summary>Whether a pin of this type in the IPFS daemon satisfies the item: a recursive one always, a direct one only if no more is wanted.</summary>
    public bool IsSatisfiedBy(IpfsPinStatus kind) => kind == IpfsPinStatus.Recursive || (kind == IpfsPinStatus.Direct && MaxDepth == 0);
}

/// <summary>An entry of the pinset as it concerns this peer.</summary>
public sealed record PinsetEntry
{
    public required Cid Cid { get; init; }

    public PinsetEntryType Kind { get; init; } = PinsetEntryType.Data;

    /// <summary>Allocated to this peer, or to be held everywhere.</summary>
    public required bool ShouldBePinnedHere { get; init; }

    /// <summary>Whether this peer is a volunteer that decides for itself. A new write of the record leaves its choice alone.</summary>
    public bool IsChoosable { get; init; }

    public int MaxDepth { get; init; } = -1;

    public Cid? PinUpdate { get; init; }

    public PinAncestry? Ancestry { get; init; }

    public required DateTimeOffset Created { get; init; }

    /// <summary>Number of the change that wrote the entry.</summary>
    public ulong Sequence { get; init; }

    /// <summary>Whether a listing that began during this snapshot of the pinset showed a sufficient pin in the IPFS daemon.</summary>
    public bool IsListed { get; init; }

    /// <summary>Whether the pin is being moved off some of its holders.</summary>
    public bool IsMoving { get; init; }

    /// <summary>Whether this write has dropped a holder of the earlier record.</summary>
    public bool DropsHolder { get; init; }

    /// <summary>Whether this write has added a holder to the earlier record.</summary>
    public bool AddsHolder { get; init; }

    /// <summary>Whether the pin is a part of a sharded file that was written again without an upload.</summary>
    public bool IsRenewed { get; init; }

    /// <summary>Whether only users want the content, so that it counts against their quotas.</summary>
    public bool IsMetered { get; init; }

    /// <inheritdoc cref="QueueFacts.Owner"/>
    public ulong Owner { get; init; }

    /// <inheritdoc cref="QueueFacts.OtherOwners"/>
    public IReadOnlyList<ulong> OtherOwners { get; init; } = [];

    /// <inheritdoc cref="QueueFacts.Source"/>
    public uint Source { get; init; }

    public ReadOnlyMemory<byte> Details { get; init; }
}
