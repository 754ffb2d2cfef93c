namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// Voids a revoked key and its successors. Removing their records is not enough, because a peer can write them again from an older
/// export, and a thief can rotate the key through another peer at the same time.
/// </summary>
/// <param name="FirstId">The <see cref="ApiKey.FirstId"/> of the key.</param>
/// <param name="User">The name of its user.</param>
/// <param name="Created">The time of the revocation.</param>
public sealed record KeyRevocation(string FirstId, string User, DateTimeOffset Created)
{
    /// <summary>Whether the key has only ended because its user was removed.</summary>
    public bool EndedWithUser { get; init; }
}
