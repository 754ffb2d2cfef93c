using System.Text;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A block with its real hash, because the peers check the blocks with which they heal.</summary>
internal sealed class SimBlock(Cid cid, ByteString bytes)
{
    public SimBlock(string text)
        : this(
            Cid.CreateV1(Multicodec.Raw, MultihashSum.Compute(MultihashCode.Sha2_256, Encoding.UTF8.GetBytes(text))),
            ByteString.CopyFromUtf8(text))
    {
    }

    public ByteString Bytes => bytes;

    public Cid Cid => cid;

    public bool IsLeaf => cid.Codec == Multicodec.Raw;

    /// <summary>The size that the IPFS daemons report for the block.</summary>
    public long Size { get; set; } = Content.BlockBytes;
}

/// <summary>A file, usually of two blocks. Versions of one file share the leaf. A list of shards is its own leaf.</summary>
internal sealed class Content(string name, SimBlock root, SimBlock leaf, params SimBlock[] moreLeaves)
{
    /// <summary>The usual size of a block.</summary>
    public const int BlockBytes = 8 << 20;

    public SimBlock Root => root;

    public SimBlock Leaf => leaf;

    public SimBlock[] Blocks { get; } = root == leaf ? [root] : [root, leaf, .. moreLeaves];

    /// <summary>Whether a direct pin keeps less than a recursive one. Otherwise the simulated daemons treat both alike.</summary>
    public bool HasMoreThanRoot => root != leaf;

    public long Bytes => Blocks.Sum(block => block.Size);

    /// <summary>The CID as gRPC messages carry it.</summary>
    public ByteString Cid { get; } = root.Cid.ToByteString();

    /// <summary>The CID as the public API takes it.</summary>
    public string CidText { get; } = root.Cid.ToString();

    /// <summary>Whether a node outside the cluster offers the blocks.</summary>
    public bool IsPublished { get; set; }

    /// <summary>Whether that node sends so slowly that the fetch makes progress for the whole run.</summary>
    public bool IsEndless { get; set; }

    /// <summary>Whether the IPFS daemons reject its root, although the product can decode it.</summary>
    public bool IsUnpinnable { get; set; }

    public override string ToString() => name;
}
