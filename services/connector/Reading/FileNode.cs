using Ipld;

namespace Cluster.Connector.Reading;

/// <summary>A block of UnixFS data. A raw block counts as a file without links.</summary>
internal sealed record FileNode(UnixFsNode Fields, IReadOnlyList<DagPbLink> Links)
{
    public bool IsFile => Fields.Type is UnixFsType.File or UnixFsType.Raw;

    public bool IsDirectory => Fields.Type is UnixFsType.Directory or UnixFsType.HamtShard;

    public ReadOnlyMemory<byte> Data => Fields.Data ?? default;

    /// <summary>The bytes of a file in this block and below it.</summary>
    /// <exception cref="InvalidDataException">They are more than any file has.</exception>
    public long Size => Fields.BlockSizes.Aggregate((UInt128)Data.Length, (sum, size) => sum + size) is var total && total <= long.MaxValue
        ? (long)total
        : throw new InvalidDataException("a block states an impossible size");

    /// <summary>Returns the node of a block; null if it is other data than UnixFS.</summary>
    /// <exception cref="IpldDecodeException">It is malformed.</exception>
    public static FileNode? Parse(Cid cid, byte[] block)
    {
        if (cid.Codec == Multicodec.Raw)
            return new(new UnixFsNode { Type = UnixFsType.Raw, Data = block }, []);
        return cid.Codec == Multicodec.DagPb && DagPbNode.Decode(block) is { Data: { } data } node
            ? new(UnixFsNode.Decode(data.Span), node.Links)
            : null;
    }

    /// <summary>Returns the links of a directory with their names. A further table of a large directory has the name null.</summary>
    public IEnumerable<(Cid Cid, string? Name)> ListEntries()
    {
        if (Fields.Type == UnixFsType.Directory)
            return Links.Select(link => (link.Cid, (string?)link.Name));

        // Each name begins with the number of its slot, in as many hexadecimal digits as the highest slot has.
        var digits = $"{(Fields.Fanout ?? 256) - 1:X}".Length;
        return Links.Select(link => (link.Cid, link.Name.Length > digits ? link.Name[digits..] : null));
    }
}
