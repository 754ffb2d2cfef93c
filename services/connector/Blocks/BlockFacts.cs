using Ipld;

namespace Cluster.Connector.Blocks;

/// <summary>What the verified bytes of a block say. That never changes, and it does not say that the block is stored.</summary>
/// <param name="Size">The length of the block.</param>
/// <param name="Links">The distinct links.</param>
/// <param name="IsDecoded">False if the bytes cannot be decoded under this codec. The links are then unknown, and no row is made.</param>
public sealed record BlockFacts(int Size, IReadOnlyList<Cid> Links, bool IsDecoded = true)
{
    internal bool IsSameAs(BlockFacts other) =>
        Size == other.Size && Links.Count == other.Links.Count && (Links.Count == 0 || Links.ToHashSet().SetEquals(other.Links));
}
