namespace Cluster.Pinset.SystemRecords;

/// <summary>The latest handover of the cluster. It is replicated only so that every peer records an audit event for it.</summary>
/// <param name="Giver">The name of the former owner.</param>
/// <param name="Receiver">The name of the new owner.</param>
/// <param name="Created">The time at which it was completed.</param>
public sealed record LastHandover(string Giver, string Receiver, DateTimeOffset Created);
