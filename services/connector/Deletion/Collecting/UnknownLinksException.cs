using Ipld;

namespace Cluster.Connector.Deletion;

/// <summary>The links of a node that must be kept are unknown, so any block may be one of them.</summary>
/// <param name="node">The node.</param>
/// <param name="isDamage">Whether it is certainly missing or corrupt. Otherwise Kubo may be able to tell its links.</param>
internal sealed class UnknownLinksException(Cid node, bool isDamage)
    : Exception($"could not retrieve links for {node}: {(isDamage ? "the block is missing or corrupt" : "only Kubo can tell them")}")
{
    public Cid Node => node;

    public bool IsDamage => isDamage;
}
