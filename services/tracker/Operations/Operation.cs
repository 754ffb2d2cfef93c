using Cluster.Tracker.Deletion;
using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Operations;

/// <summary>Types of operations on the IPFS daemon.</summary>
public enum OperationType : byte
{
    Pin,

    /// <summary>Deletes a spare copy whose check has passed.</summary>
    Unpin,

    /// <summary>Finds out whether the IPFS daemon has an item that is not allocated here.</summary>
    Lookup,
}

/// <summary>The groups of operations that have slots of their own, so that none waits for another.</summary>
internal enum SlotGroup : byte
{
    Pins = OperationType.Pin,
    Unpins = OperationType.Unpin,
    Lookups = OperationType.Lookup,

    /// <summary>The pins of uploads. Most of their blocks are stored already, and a person waits for them.</summary>
    Uploads,

    /// <summary>The pins that replace, add or move a copy of listed content.</summary>
    Repairs,

    /// <summary>The pins of the other groups that have found nothing in their first try, or have stopped receiving blocks.</summary>
    Searches,
}

/// <summary>An operation that waits or runs. There is at most one for each CID that is not cancelled.</summary>
internal sealed class Operation(ulong id, OperationType kind, Cid cid)
{
    public ulong Id { get; } = id;

    public OperationType Kind { get; } = kind;

    public Cid Cid { get; } = cid;

    /// <summary>The time of the search in it does not include that since <see cref="HeldSince"/>.</summary>
    public QueueFacts Facts { get; set; }

    /// <summary>The owner in whose turn it has started, and whose slot it holds.</summary>
    public ulong Owner { get; set; }

    public bool Priority { get; set; }

    /// <summary>Whether an upload waits for this pin.</summary>
    public bool IsExpedited { get; init; }

    public SlotGroup Group => Stalled ? SlotGroup.Searches : FetchGroup;

    /// <summary>The group of the operation while it is not <see cref="Stalled"/>.</summary>
    public SlotGroup FetchGroup => IsExpedited ? SlotGroup.Uploads : Facts.IsRepair ? SlotGroup.Repairs : (SlotGroup)Kind;

    /// <summary>The age of a record says nothing about the urgency of its repair, so only a failure makes that wait.</summary>
    public bool IsInPriorityQueue => IsExpedited || (Facts.IsRepair ? Attempts == 0 : Priority);

    /// <summary>The time at which it took its slot, by the scheduler's clock.</summary>
    public TimeSpan HeldSince { get; set; }

    /// <summary>Whether it has held its slot beyond a first try, or is expected to because its owner's last pins did.</summary>
    public bool IsLong { get; set; }

    /// <summary>Number of times it had to give up the only slot of its owner.</summary>
    public int LostTurns { get; set; }

    /// <summary>Blocks that an interrupted request had reached. Reading them again does not show that a search has found more.</summary>
    public long KnownBlocks { get; set; }

    public bool Running { get; set; }

    /// <summary>Tries, the running one included.</summary>
    public int Attempts { get; set; }

    public DateTimeOffset Since { get; set; }

    /// <summary>Time of the start or the last progress.</summary>
    public DateTimeOffset ProgressAt { get; set; }

    /// <summary>Bytes of the last progress.</summary>
    public long Bytes { get; set; }

    /// <summary>Blocks of the last progress.</summary>
    public long Blocks { get; set; }

    /// <summary>The way by which its blocks arrive.</summary>
    public FetchRoute Route { get; set; }

    /// <summary>Whether it made no progress for some time, and so holds a slot for searches or waits for one.</summary>
    public bool Stalled { get; set; }

    /// <summary>Whether the running request has found its root, so that it takes a share of the link.</summary>
    public bool HasBlocks { get; set; }

    /// <summary>Whether it has received blocks since it stalled, and needs a slot again.</summary>
    public bool HasResumed { get; set; }

    /// <summary>Whether it was started although the IPFS daemon was known to be away.</summary>
    public bool StartedWhileAway { get; set; }

    /// <summary>Whether it was started in a place of the <see cref="BatchWindow"/>.</summary>
    public bool IsBatchOnly { get; set; }

    /// <summary>Depth that the running request was sent with.</summary>
    public int StartedDepth { get; set; }

    /// <summary>The options changed while the request ran: once more when it ends.</summary>
    public bool RestartRequired { get; set; }

    /// <summary>Cancelled requests end somewhen; until then the CID belongs to them.</summary>
    public bool Cancelled { get; set; }

    /// <summary>Not yet in a queue: a cancelled request on the same CID has not ended.</summary>
    public bool Waiting { get; set; }

    /// <summary>Whether the operation was <see cref="Waiting"/>: the request it waited for may have changed what an earlier listing showed.</summary>
    public bool WasBlocked { get; set; }

    /// <summary>Number of times the request was interrupted.</summary>
    public int Returned { get; set; }

    /// <summary>The check that allows an unpin.</summary>
    public DeletionPermit? Permit { get; set; }
}

/// <summary>An action that the tracker requests.</summary>
public abstract record TrackerCommand(ulong Id);

/// <summary>Pins in the IPFS daemon.</summary>
/// <param name="IsBatchOnly">Whether the pin runs beyond <c>concurrent_pins</c>, and so must not fetch.</param>
public sealed record StartPin(ulong Id, TrackedPin Pin, bool IsBatchOnly = false) : TrackerCommand(Id);

/// <summary>Unpins in the IPFS daemon.</summary>
/// <param name="DirectOnly">Whether a recursive pin stays, because other peers have confirmed the root block only.</param>
public sealed record StartUnpin(ulong Id, Cid Cid, bool DirectOnly, DeletionPermit Permit) : TrackerCommand(Id);

/// <summary>Checks whether the IPFS daemon has a recursive or direct pin.</summary>
public sealed record StartCheck(ulong Id, Cid Cid) : TrackerCommand(Id);

/// <summary>End the request of this id; its end is still to be reported.</summary>
public sealed record CancelOperation(ulong Id) : TrackerCommand(Id);

/// <summary>Status of one CID, derived.</summary>
/// <param name="State">As a user sees it.</param>
/// <param name="Since">When the state was entered.</param>
/// <param name="Pin">The row of the index; null when the CID is unknown.</param>
public readonly record struct PinStatus(TrackedPinState State, DateTimeOffset Since, int Attempts, bool Priority, string Error, TrackedPin? Pin)
{
    /// <summary>The way by which the blocks of a running pin arrive.</summary>
    public FetchRoute Route { get; init; }
}

/// <summary>The progress of a running pin.</summary>
public sealed record RunningPin(int Attempts, long Bytes, long Blocks, DateTimeOffset ProgressAt, FetchRoute Route = default);

/// <summary>Numbers of queued and active operations.</summary>
public readonly record struct QueueCounts(int PriorityQueued, int NormalQueued, int UnpinQueued, int Pinning, int Unpinning, int LookingUp);
