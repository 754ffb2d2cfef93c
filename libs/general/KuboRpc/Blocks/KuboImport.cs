using Ipld;

namespace KuboRpc;

/// <summary>Blocks that are all in memory, and the CIDs to pin once they are stored.</summary>
/// <param name="Blocks">The blocks.</param>
/// <param name="Pins">The CIDs to pin recursively.</param>
public sealed record KuboImport(IReadOnlyList<KuboBlock> Blocks, IReadOnlyList<Cid> Pins)
{
    /// <summary>Size of the blocks.</summary>
    public int Bytes => Blocks.Sum(static block => block.Data.Length);

    /// <summary>The sizes that pinned roots state. Only these pins are remembered for <see cref="KuboClient.TakeImportedPin"/>.</summary>
    public IReadOnlyList<(Cid Root, ulong Size)> StatedSizes { get; init; } = [];
}
