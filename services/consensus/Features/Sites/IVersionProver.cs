using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Sites;

/// <summary>Has the holders of a version hash it.</summary>
internal interface IVersionProver
{
    /// <summary>Waits until the version's minimum of holders have hashed it again. They heal the damage that they can.</summary>
    /// <returns>A warning if they need longer than a call may take; otherwise null.</returns>
    /// <exception cref="ClusterException">Too few holders have a sound copy.</exception>
    Task<string?> ProveAsync(SiteVersion version, CancellationToken cancellationToken);
}
