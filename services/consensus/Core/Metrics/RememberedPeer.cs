namespace Cluster.Consensus.Metrics;

/// <summary>The facts about another peer that outlast a restart of the local one. Without them a dead peer would be only an ID.</summary>
/// <param name="Name">The name in its last ping.</param>
/// <param name="SilentSince">The time of its last ping if it has sent none for a while; otherwise null.</param>
public sealed record RememberedPeer(string Name, DateTimeOffset? SilentSince);
