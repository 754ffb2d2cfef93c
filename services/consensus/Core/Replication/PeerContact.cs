namespace Cluster.Consensus.Replication;

/// <summary>The result of an attempt to catch up with the other peers.</summary>
public enum PeerContact
{
    /// <summary>No other peer has been heard since the start, so the pinset may be as old as a backup.</summary>
    None,

    /// <summary>No other peer responds now, but one has since the start.</summary>
    Lost,

    /// <summary>The pinset has the changes of the peers that responded, or the cluster has no other peer that could be asked.</summary>
    Current,
}
