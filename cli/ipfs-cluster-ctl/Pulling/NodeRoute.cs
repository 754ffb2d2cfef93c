using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>A block of a pin, with the blocks that lead to it from the root. The peer sends a block only if it is shown that way.</summary>
internal class NodeRoute(Cid cid, NodeRoute? parent)
{
    public Cid Cid => cid;

    /// <summary>A block that links it; null for the root.</summary>
    public NodeRoute? Parent { get; } = parent;

    /// <summary>The number of blocks above it.</summary>
    public int Depth { get; } = parent is null ? 0 : parent.Depth + 1;
}
