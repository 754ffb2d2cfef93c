using Ipld;

namespace Cluster.Connector.Healing;

/// <summary>A pin that is removed while corrupt blocks are replaced, because the IPFS daemon deletes no pinned block.</summary>
/// <param name="Cid">The content.</param>
/// <param name="IsDirect">Whether it holds its root only.</param>
/// <param name="Name">Its name in the IPFS daemon.</param>
public sealed record SuspendedPin(Cid Cid, bool IsDirect, string Name)
{
    /// <summary>Name of its journal entry and of its protection. Unique, because peers may share an IPFS daemon.</summary>
    public Guid Id { get; init; } = Guid.NewGuid();
}
