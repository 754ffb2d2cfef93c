namespace Cluster.Tracker.Operations;

/// <summary>Status of a local copy for a peer that wants to release its own.</summary>
public enum CopyStatus
{
    NotAllocated,

    /// <summary>Allocated, but not pinned, or not as deep as required.</summary>
    NotPinned,

    /// <summary>Pinned so recently that its blocks may not be on the disk.</summary>
    TooRecent,

    Unverified,
    Damaged,
    Confirmed,
}
