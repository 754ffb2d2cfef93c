namespace Cluster.Consensus.Placement;

/// <summary>The free space that a peer has last reported.</summary>
/// <param name="Bytes">The free bytes. No reservation is subtracted, because an estimate must not cost a pin its copy.</param>
/// <param name="Report">A number that changes with each report.</param>
public readonly record struct PeerRoom(long Bytes, long Report);
