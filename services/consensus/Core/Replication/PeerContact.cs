namespace Cluster.Consensus.Replication;

/// <summary>The result of an attempt to catch up with the other peers.</summary>
public enum PeerContact
{
    /// <summary>No other peer responds, so the pinset may lack their changes.</summary>
    None,

    /// <summary>The pinset has the changes of the peers that responded, or the cluster has no other peer that could be asked.</summary>
    Current,
}
