namespace Cluster.Tracker.Operations;

/// <summary>Result of reading and hashing the blocks of a copy.</summary>
/// <param name="StartedAt">Start of the verification.</param>
/// <param name="Damage">The error for the first missing or corrupt block; empty if the copy is whole.</param>
public sealed record Verification(DateTimeOffset StartedAt, string Damage);
