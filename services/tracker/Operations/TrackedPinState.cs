namespace Cluster.Tracker.Operations;

/// <summary>
/// State of one CID. The numbers are stored; do not renumber. <see cref="Pinning"/> and <see cref="Unpinning"/> exist in memory only: such an item is stored as
/// queued, so that a restarted process continues it.
/// </summary>
public enum TrackedPinState : byte
{
    /// <summary>Neither in the pinset nor waiting to be unpinned.</summary>
    Unpinned = 0,
    Pinned = 1,
    PinQueued = 2,
    PinError = 3,
    UnpinQueued = 4,
    UnpinError = 5,

    /// <summary>In the pinset, to be held by others. It has a row only until its check, or while it needs earlier versions.</summary>
    Remote = 6,

    /// <summary>A meta pin, which is never pinned itself.</summary>
    Sharded = 7,
    UnexpectedlyUnpinned = 8,
    Pinning = 9,
    Unpinning = 10,

    /// <summary>Allocated to others, and pinned here until they confirm their copies. Users see <see cref="Remote"/>.</summary>
    Retained = 11,

    /// <summary>Removed from the pinset, and kept by the deletion rule for now. Users see <see cref="Unpinned"/>.</summary>
    Deferred = 12,

    /// <summary>Removed from the pinset, and left in the IPFS daemon for a restore. Users see <see cref="Unpinned"/>.</summary>
    InGrace = 13,
}

/// <summary>The stage in the deletion of a removed or narrowed copy. The numbers are stored.</summary>
public enum SpareStage : byte
{
    None = 0,

    /// <summary>Its grace is over. On a queued or remote direct pin, the IPFS daemon may still have a recursive one.</summary>
    Due = 1,

    /// <summary>It was purged, or its space is needed.</summary>
    Urgent = 2,
}

/// <summary>Types of pinset entries.</summary>
public enum PinsetEntryType : byte
{
    Data = 1,
    Meta = 2,
    ClusterDag = 3,
    Shard = 4,
}

/// <summary>Pin status of a CID in the IPFS daemon.</summary>
public enum IpfsPinStatus
{
    Unpinned,
    Recursive,
    Direct,
    Indirect,
}
