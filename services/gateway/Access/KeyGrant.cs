using Cluster.Contracts.V1;

namespace Cluster.Gateway.Access;

/// <summary>The access that a key gives.</summary>
/// <param name="Caller">Its user; null for the access without credentials to an open API.</param>
/// <param name="Expires">Its expiry.</param>
/// <param name="Rate">The rate of its user.</param>
/// <param name="Ended">Cancelled when the key is revoked or expires, or when its role changes. It has nothing to dispose.</param>
internal sealed record KeyGrant(Caller? Caller, DateTimeOffset Expires, RequestRate Rate, CancellationTokenSource Ended)
{
    /// <summary>Whether its user is suspended. <see cref="Ended"/> is then cancelled from the start.</summary>
    public bool IsSuspended { get; init; }
}
