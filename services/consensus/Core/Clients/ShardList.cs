using Ipld;

namespace Cluster.Consensus.Clients;

/// <summary>The pins that a sharded file consists of, whether or not they are in the pinset.</summary>
/// <param name="ClusterDag">The top block of the list.</param>
/// <param name="Pages">The lower blocks of a list with two levels, under the CIDs of their pins; empty for a list of one block.</param>
/// <param name="Shards">The shards, in the order of the file.</param>
public sealed record ShardList(Cid ClusterDag, IReadOnlyList<Cid> Pages, IReadOnlyList<Cid> Shards)
{
    /// <summary>All pins below the root.</summary>
    public IEnumerable<Cid> Parts => Shards.Concat(Pages).Append(ClusterDag).Distinct();
}
