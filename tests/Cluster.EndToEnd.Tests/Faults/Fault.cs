namespace Cluster.EndToEnd.Tests.Faults;

/// <summary>An event on one member, which a cluster with two copies must survive.</summary>
internal enum Fault
{
    /// <summary>The peer and its IPFS daemon are killed and started again.</summary>
    Kill,

    /// <summary>The same, and both lose all but their configurations and identities.</summary>
    WipedDisk,

    /// <summary>A byte of a stored block changes.</summary>
    RottenBlock,

    /// <summary>The member is drained, then used again.</summary>
    Drain,

    /// <summary>The member dies for good, and a new one joins.</summary>
    NewPeer,
}
