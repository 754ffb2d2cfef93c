using Cluster.Contracts.V1;

namespace Cluster.Hosting.Stores;

/// <summary>
/// Keeps the routine collections of an IPFS daemon to a twentieth of the peer's running time, because each one reads the whole store and
/// keeps new content out meanwhile. Does no I/O.
/// </summary>
public static class CollectionRest
{
    private const int Factor = 19;

    /// <summary>Returns the time that must pass before a collection for which there is neither a shortage nor a command.</summary>
    public static TimeSpan GetRemaining(IpfsCollections collections) =>
        TimeSpan.FromMilliseconds(Math.Max(0, ((double)collections.LastLengthMs * Factor) - collections.LastAgeMs));
}
