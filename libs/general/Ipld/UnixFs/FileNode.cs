using System.Globalization;
using System.Numerics;
using Ipld.Hashing;

namespace Ipld;

/// <summary>A block of UnixFS data. A raw block counts as a file without links. Immutable.</summary>
public sealed class FileNode(UnixFsNode fields, IReadOnlyList<DagPbLink> links)
{
    private const ulong DefaultFanout = 256;
    private const ulong MaxFanout = 1024;

    private readonly bool _isSorted = IsSorted(links);

    public UnixFsNode Fields => fields;

    public IReadOnlyList<DagPbLink> Links => links;

    public bool IsFile => Fields.Type is UnixFsType.File or UnixFsType.Raw;

    public bool IsDirectory => Fields.Type is UnixFsType.Directory or UnixFsType.HamtShard;

    public bool IsSymbolicLink => Fields.Type == UnixFsType.Symlink;

    public ReadOnlyMemory<byte> Data => Fields.Data ?? default;

    /// <summary>The bytes of a file in this block and below it.</summary>
    /// <exception cref="InvalidDataException">They are more than any file has.</exception>
    public long Size
    {
        get
        {
            var total = (UInt128)Data.Length;
            for (var index = 0; index < Fields.BlockSizes.Count; index++)
                total += Fields.BlockSizes[index];
            return total <= long.MaxValue ? (long)total : throw new InvalidDataException("a block states an impossible size");
        }
    }

    /// <summary>The number of hexadecimal digits with which each name in a table of a large directory begins.</summary>
    private int SlotDigits => (BitOperations.Log2((Fields.Fanout ?? DefaultFanout) - 1) / 4) + 1;

    /// <summary>Returns the node of a block; null if it is other data than UnixFS. A leaf shares the memory of the block.</summary>
    /// <exception cref="IpldDecodeException">It is malformed.</exception>
    public static FileNode? Parse(Cid cid, byte[] block)
    {
        if (cid.Codec == Multicodec.Raw)
            return new(new UnixFsNode { Type = UnixFsType.Raw, Data = block }, []);
        if (cid.Codec == Multicodec.DagPb && BlockLinks.HasOnlyData(block))
        {
            var cursor = new ProtobufCursor(block);
            if (cursor.Next())
                return new(UnixFsNode.DecodeInPlace(block.AsMemory(block.Length - cursor.Bytes.Length)), []);
        }

        return cid.Codec == Multicodec.DagPb && DagPbNode.Decode(block) is { Data: { } data } node
            ? new(UnixFsNode.Decode(data.Span), node.Links)
            : null;
    }

    /// <summary>Returns the links of a directory with their names. A further table of a large directory has the name null.</summary>
    public IEnumerable<(DagPbLink Link, string? Name)> ListEntries()
    {
        if (Fields.Type == UnixFsType.Directory)
            return Links.Select(static link => (link, (string?)link.Name));
        var digits = SlotDigits;
        return Links.Select(link => (link, link.NameBytes.Length > digits ? FileNameText.FromBytes(link.NameBytes.Span[digits..]) : null));
    }

    /// <summary>Looks a name up in a directory, or in one table of a large directory.</summary>
    /// <param name="name">The name.</param>
    /// <param name="depth">The number of tables above this one.</param>
    /// <returns>The entry, or the table in which the search continues. The CID is undefined if the name is absent.</returns>
    /// <exception cref="InvalidDataException">The table is malformed.</exception>
    public (Cid Cid, bool IsTable) Find(ReadOnlySpan<byte> name, int depth)
    {
        if (Fields.Type == UnixFsType.Directory)
            return (FindLink(name, isPrefix: false).Cid, false);
        var fanout = Fields.Fanout ?? DefaultFanout;
        var bits = BitOperations.Log2(fanout);
        if (!BitOperations.IsPow2(fanout) || fanout is < 2 or > MaxFanout || (depth + 1) * bits > 64)
            throw new InvalidDataException("a table of a large directory is malformed");
        var slot = (Murmur3.Hash(name) >> (64 - (bits * (depth + 1)))) & (fanout - 1);
        Span<byte> digits = stackalloc byte[4];
        slot.TryFormat(digits, out _, "X4", CultureInfo.InvariantCulture);
        var prefix = digits[^SlotDigits..];
        var link = FindLink(prefix, isPrefix: true);
        if (!link.Cid.IsDefined || link.NameBytes.Length == prefix.Length)
            return (link.Cid, link.Cid.IsDefined);
        return (link.NameBytes.Span[prefix.Length..].SequenceEqual(name) ? link.Cid : default, false);
    }

    private static bool IsSorted(IReadOnlyList<DagPbLink> links)
    {
        for (var index = 1; index < links.Count; index++)
        {
            if (links[index - 1].NameBytes.Span.SequenceCompareTo(links[index].NameBytes.Span) > 0)
                return false;
        }

        return true;
    }

    /// <summary>Returns the first link that has a name, or whose name begins with it. Links should be sorted, but need not be.</summary>
    private DagPbLink FindLink(ReadOnlySpan<byte> name, bool isPrefix)
    {
        var (first, end) = (0, Links.Count);
        while (_isSorted && end - first > 1)
        {
            var middle = (first + end - 1) / 2;
            (first, end) = Links[middle].NameBytes.Span.SequenceCompareTo(name) < 0 ? (middle + 1, end) : (first, middle + 1);
        }

        for (var index = first; index < end; index++)
        {
            var candidate = Links[index].NameBytes.Span;
            if (isPrefix ? candidate.StartsWith(name) : candidate.SequenceEqual(name))
                return Links[index];
        }

        return default;
    }
}
