using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>A block of a pin, with the blocks that lead to it from the root. The peer sends a block only if it is shown that way.</summary>
internal class NodeRoute(Cid cid, NodeRoute? parent)
{
    public Cid Cid => cid;

    /// <summary>A block that links it; null for the root.</summary>
    public NodeRoute? Parent { get; private set; } = parent;

    /// <summary>The number of blocks above it.</summary>
    public int Depth { get; private set; } = GetDepth(parent);

    public void Attach(NodeRoute? above)
    {
        Parent = above;
        Depth = GetDepth(above);
    }

    private static int GetDepth(NodeRoute? parent) => parent is null ? 0 : parent.Depth + 1;
}
