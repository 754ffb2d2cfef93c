using System.Text;
using Ipld;

namespace KuboRpc;

/// <summary>Builds anchors: nodes whose pin keeps blocks that cannot be pinned by their own root. Not thread-safe.</summary>
/// <remarks>
/// Blocks are linked as raw data, because Kubo would wait for missing blocks below them. A garbage collection compares hashes only.
/// </remarks>
public sealed class AnchorBuilder
{
    // A node then has 400 KB.
    private const int MaxLinks = 8192;

    private readonly List<Cid> _links = [];

    /// <summary>Creates a node that links CIDs. It is unique, so that its pin is nobody else's, and its data say what it is.</summary>
    public static KuboBlock CreateNode(IEnumerable<Cid> links)
    {
        var label = Encoding.ASCII.GetBytes($"unfinished upload {Guid.NewGuid():N} to IPFS Cluster");
        var data = DagPbNode.Encode([.. links.Select(static cid => new DagPbLink(cid, "", 0))], label);
        return new KuboBlock(CidPrefix.V1.Sum(Multicodec.DagPb, data), data);
    }

    /// <summary>Creates the anchor of a few blocks, whose links fit into one node.</summary>
    public static KuboBlock CreateAnchor(IEnumerable<KuboBlock> blocks) => CreateNode(blocks.Select(static block => AsRaw(block.Cid)));

    /// <summary>Adds a block.</summary>
    /// <returns>A node to store now, so that few CIDs are kept in memory; or null.</returns>
    internal KuboBlock? Add(Cid block)
    {
        _links.Add(AsRaw(block));
        if (_links.Count < MaxLinks)
            return null;
        var node = Build();
        _links.Clear();
        _links.Add(node.Cid);
        return node;
    }

    /// <summary>Returns the anchor of all blocks.</summary>
    internal KuboBlock Build() => CreateNode(_links);

    private static Cid AsRaw(Cid block) => Cid.CreateV1(Multicodec.Raw, block.Multihash);
}
