namespace Cluster.Consensus.CrdtReplication;

/// <summary>A peer's response about a node that another one lacks. The numbers are sent.</summary>
internal enum BlockAvailability : byte
{
    /// <summary>The peer has not merged the node, or cannot tell because the link has no stamp.</summary>
    Unknown = 0,

    /// <summary>It has the block.</summary>
    Stored = 1,

    /// <summary>It has merged the node, but only its state tells of it.</summary>
    Deleted = 2,
}
