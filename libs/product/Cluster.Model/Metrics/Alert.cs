namespace Cluster.Model;

/// <summary>An expired metric, with the time at which the expiry was detected.</summary>
public sealed record Alert(Metric Metric, GoTime TriggeredAt);
