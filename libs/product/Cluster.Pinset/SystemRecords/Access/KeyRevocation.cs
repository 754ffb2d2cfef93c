namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// Voids the successors of a revoked key. Removing the records is not enough, because a thief can rotate the key through another peer at
/// the same time.
/// </summary>
/// <param name="FirstId">The <see cref="ApiKey.FirstId"/> of the key.</param>
/// <param name="User">The name of its user.</param>
/// <param name="Created">The time of the revocation.</param>
public sealed record KeyRevocation(string FirstId, string User, DateTimeOffset Created);
