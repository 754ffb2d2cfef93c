namespace Cluster.Consensus.Replication;

/// <summary>The relation of the local pinset to the changes that other peers have acknowledged.</summary>
public enum Freshness
{
    /// <summary>The mode cannot tell, because it has no leader by design.</summary>
    Unknown,

    /// <summary>The pinset has all of them.</summary>
    Current,

    /// <summary>The peer has lost its Raft leader, so the pinset may lack some.</summary>
    MayLag,
}
