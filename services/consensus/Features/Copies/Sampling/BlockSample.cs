using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Copies;

/// <summary>Chooses the blocks of one sample by following random links from the root of a pin. Does no I/O. Not thread-safe.</summary>
/// <remarks>Each block proves the CIDs that it links, so the sampling peer needs no copy of its own.</remarks>
/// <param name="pin">The pin.</param>
/// <param name="paths">The number of paths from the root to a leaf.</param>
/// <param name="random">Chooses the links.</param>
internal sealed class BlockSample(Pin pin, int paths, Random random)
{
    private const int MaxDepth = 32;

    private readonly Stack<(Cid Block, int Depth, int Paths)> _pending = new([(pin.Cid, 0, paths)]);

    /// <summary>The bytes of the blocks so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the block to read next. Returns false when the sample is complete.</summary>
    public bool TryGetNext(out Cid block)
    {
        // An inline block is stored nowhere but in its CID.
        while (_pending.TryPeek(out var inline) && inline.Block.Multihash.Code == MultihashCode.Identity)
            Add(inline.Block.Multihash.Digest);
        block = _pending.TryPeek(out var next) ? next.Block : default;
        return block.IsDefined;
    }

    /// <summary>Takes the verified bytes of that block, and spreads the paths that lead through it over its links.</summary>
    public void Add(ReadOnlySpan<byte> data)
    {
        var (block, depth, count) = _pending.Pop();
        Bytes += data.Length;
        if (depth == pin.MaxDepth || depth == MaxDepth)
            return;
        Cid[] links = [.. (BlockLinks.Read(block.Codec, data) ?? []).Distinct()];
        random.Shuffle(links);
        foreach (var (index, link) in links.Take(count).Index())
            _pending.Push((link, depth + 1, (count + links.Length - 1 - index) / links.Length));
    }
}
