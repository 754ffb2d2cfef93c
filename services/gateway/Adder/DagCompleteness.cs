using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Finds out whether blocks that a client has made link only each other, in any order. Kubo would search the network for a missing one
/// when it pins. Not thread-safe.
/// </summary>
internal sealed class DagCompleteness
{
    // About 100 MB. A larger DAG counts as a part, which is kept by an anchor.
    private const int MaxCids = 1 << 20;

    private const byte DataTag = 0x0A;

    // True for a received block, false for one that is only linked.
    private Dictionary<Cid, bool>? _cids = [];

    /// <summary>Adds a block.</summary>
    public void Add(IpldBlock block)
    {
        if (_cids is not { Count: < MaxCids } || ReadLinks(block.Cid.Codec, block.Data.Span) is not { } links)
        {
            _cids = null;
            return;
        }

        _cids[Normalize(block.Cid)] = true;
        foreach (Cid link in links)
            _cids.TryAdd(Normalize(link), IsInlineLeaf(link));
    }

    /// <summary>Returns whether the roots and all that is linked are known to be among the blocks.</summary>
    public bool IsWhole(IEnumerable<Cid> roots) =>
        _cids is { } cids && !cids.ContainsValue(false) && roots.All(root => cids.ContainsKey(Normalize(root)));

    private static Cid Normalize(Cid cid) => Cid.CreateV1(cid.Codec, cid.Multihash);

    private static bool IsInlineLeaf(Cid cid) =>
        cid.Multihash.Code == MultihashCode.Identity && ReadLinks(cid.Codec, cid.Multihash.Digest) is [];

    /// <summary>Returns null for a block whose links cannot be read.</summary>
    private static IReadOnlyList<Cid>? ReadLinks(ulong codec, ReadOnlySpan<byte> data)
    {
        try
        {
            return codec switch
            {
                Multicodec.Raw => [],
                Multicodec.DagPb when HasOnlyData(data) => [],
                Multicodec.DagPb => [.. DagPbNode.Decode(data).Links.Select(static link => link.Cid)],
                Multicodec.DagCbor => DagCbor.Links(data),
                _ => null,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    // Decoding a leaf would copy it.
    private static bool HasOnlyData(ReadOnlySpan<byte> node) =>
        node is [DataTag, .. var rest] && Varint.TryRead(rest, out ulong size, out int read, out _) && size == (ulong)(rest.Length - read);
}
