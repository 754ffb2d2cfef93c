using Cluster.Connector.Blocks;
using Ipld;

namespace Cluster.Connector.Healing;

/// <summary>Finds the damaged blocks of a DAG one by one, and goes on below those that have been healed.</summary>
internal interface IDamageWalker
{
    /// <summary>Returns the next damaged block, without following its links; null at the end. All calls must have the same token.</summary>
    Task<BlockDamage?> FindNextAsync(CancellationToken cancellationToken);

    /// <summary>Returns the damage of one block. If it has none, as after healing, the walk will continue with its links.</summary>
    Task<BlockDamage?> VisitAsync(Cid cid, CancellationToken cancellationToken);
}
