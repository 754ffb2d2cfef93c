namespace Libp2p.Transfers;

/// <summary>The rank of a stream's data on a connection that cannot send everything at once.</summary>
public enum TrafficClass
{
    /// <summary>Small messages that keep a cluster together, such as heartbeats, gossip and short calls. They are sent first.</summary>
    Control,

    /// <summary>Work for which a person waits, such as an upload or a download.</summary>
    Waiting,

    /// <summary>Work for which no person waits, such as a repair or a backup. It gets every fifth turn on a full connection.</summary>
    Background,
}
