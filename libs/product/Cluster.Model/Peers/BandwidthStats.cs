namespace Cluster.Model;

/// <summary>Traffic of a libp2p protocol, in bytes and bytes per second.</summary>
public readonly record struct BandwidthStats(long TotalIn, long TotalOut, double RateIn, double RateOut);
