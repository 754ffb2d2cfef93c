using System.Buffers;
using Ipld;

namespace Cluster.Backup;

/// <summary>A block that matches its CID.</summary>
/// <param name="Cid">Its CID.</param>
/// <param name="Data">Its bytes.</param>
/// <param name="Links">What it links to; null if that is unknown.</param>
internal readonly record struct Block(Cid Cid, ReadOnlyMemory<byte> Data, IReadOnlyList<Cid>? Links)
{
    /// <summary>An empty list in a pack leaves the links unknown, so a block that is known to have none lists this one.</summary>
    private static readonly Cid EmptyInline = Cid.Parse("bafkqaaa");

    /// <summary>Whether the links are those that the IPFS daemon has listed, so that a pack must store them.</summary>
    public bool IsListed { get; init; } = !IsDecodable(Cid);

    /// <summary>A block that our decoder rejects counts too, so that a walk reads it and fails.</summary>
    public bool HasLinks => Links is null ? !IsListed : Links.Count > 0;

    /// <summary>Returns a block with the links that were listed for it. A list is also empty if the links were never read.</summary>
    /// <param name="cid">Its CID.</param>
    /// <param name="data">Its bytes.</param>
    /// <param name="links">The list.</param>
    /// <param name="isCertain">Whether the IPFS daemon was asked for the links.</param>
    public static Block FromList(Cid cid, ReadOnlyMemory<byte> data, IReadOnlyList<Cid> links, bool isCertain)
    {
        IReadOnlyList<Cid>? known = links.Count > 0 ? links : OtherCodecs.HasLinks(cid.Codec, data.Span) switch
        {
            false => [],
            null when isCertain => [EmptyInline],
            _ => null,
        };
        return new(cid, data, known) { IsListed = true };
    }

    /// <summary>Whether we can find the links in blocks of this CID's codec. For the others, the cluster lists them.</summary>
    public static bool IsDecodable(Cid cid) => cid.Codec is Multicodec.Raw or Multicodec.DagPb or Multicodec.DagCbor;

    /// <summary>Returns the block that is contained in a CID, which needs no place in a pack.</summary>
    public static Block? GetInline(Cid cid) =>
        cid.Multihash.Code == MultihashCode.Identity && IsDecodable(cid) ? Decode(cid, cid.Multihash.Digest.ToArray()) : null;

    public static bool Matches(Cid cid, ReadOnlySpan<byte> data)
    {
        try
        {
            return CidPrefix.Of(cid).Sum(cid.Codec, data) == cid;
        }
        catch (CidFormatException)
        {
            return false;
        }
    }

    /// <summary>Finds the links of a block whose codec <see cref="IsDecodable"/>.</summary>
    public static Block Decode(Cid cid, ReadOnlyMemory<byte> data) => new(cid, data, BlockLinks.Read(cid.Codec, data.Span));

    public IndexRow ToRow(int pack, int offset, int length) =>
        new(IndexRow.GetKey(Cid), pack, offset, length, HasLinks) { IsKnownLeaf = IsListed && Links is { Count: 0 } };

    /// <summary>
    /// Divides the block's share of a pin among its links, for the display of progress. Only dag-pb says how large each linked DAG is, so
    /// the links of other codecs get equal parts.
    /// </summary>
    public IEnumerable<(Cid Cid, double Share)> Divide(double share)
    {
        var links = Links ?? [];
        if (Cid.Codec != Multicodec.DagPb || IsListed || links.Count < 2)
            return links.Select(link => (link, share / links.Count));
        var sizes = DagPbNode.Decode(Data.Span).Links.Select(static link => Math.Max(1.0, link.Size)).ToArray();
        var total = sizes.Sum();
        return links.Select((link, position) => (link, share * sizes[position] / total));
    }
}

/// <summary>
/// Reads and writes the sections of a pack, which is a CARv1. Unlike <see cref="CarReader"/>, it reads at any offset and goes on after a
/// damaged block.
/// </summary>
internal static class PackFormat
{
    public const int MaxSize = 32 << 20;
    public const int MaxBlocks = 1 << 16;

    /// <summary>The limit for a block together with its CID and its list of links.</summary>
    public const int MaxEntrySize = 16 << 20;

    /// <summary>The header with the root <c>bafkqaaa</c>. That is the empty inline block, so an import can always pin it.</summary>
    public static ReadOnlySpan<byte> Header =>
        [0x19, 0xa2, 0x65, 0x72, 0x6f, 0x6f, 0x74, 0x73, 0x81, 0xd8, 0x2a, 0x45, 0, 1, 0x55, 0, 0, 0x67, 0x76, 0x65, 0x72, 0x73, 0x69, 0x6f,
            0x6e, 1];

    /// <summary>Returns the number of bytes that <see cref="Write"/> needs.</summary>
    public static int Measure(Block block) =>
        MeasureSection(block) + (block.IsListed ? MeasureSection(ListLinks(block)) : 0);

    public static void Write(Block block, Span<byte> destination)
    {
        WriteSection(block, destination);
        if (block.IsListed)
            WriteSection(ListLinks(block), destination[MeasureSection(block)..]);
    }

    /// <summary>Reads the block at the start of some bytes; null if it is damaged.</summary>
    /// <param name="bytes">The bytes, which the block refers to.</param>
    /// <param name="length">The bytes to skip for the next block, also after a damaged one; 0 if that is unknown.</param>
    public static Block? Read(ReadOnlyMemory<byte> bytes, out int length)
    {
        if (ReadSection(bytes, out length) is not var (cid, data))
            return null;
        Block? decoded = Block.IsDecodable(cid) ? Block.Decode(cid, data) : null;
        if (decoded is { Links: not null } || ReadSection(bytes[length..], out var listLength) is not var (listCid, list)
            || Block.Decode(listCid, list).Links is not [_, ..] listed || (decoded is not null && listed.Count == 1))
        {
            return decoded;
        }

        var block = Block.FromList(cid, data, [.. listed.Skip(1)], isCertain: false);
        if (ListLinks(block).Cid != listCid)
            return decoded;
        length += listLength;
        return block;
    }

    /// <summary>Reads the block of a row from the bytes at the row's offset; null if they are damaged or cut off.</summary>
    public static Block? Read(ReadOnlyMemory<byte> bytes, IndexRow row) =>
        Read(bytes[..Math.Min(bytes.Length, row.Length)], out var length) is { } block
        && length == row.Length && IndexRow.GetKey(block.Cid) == row.Key ? block : null;

    /// <summary>Returns the undamaged blocks of a whole pack, with their rows.</summary>
    public static IEnumerable<(IndexRow Row, Block Block)> Scan(ReadOnlyMemory<byte> pack, int number)
    {
        for (int offset = Header.Length, length = 1; offset < pack.Length && length > 0; offset += length)
        {
            if (Read(pack[offset..], out length) is { } block)
                yield return (block.ToRow(number, offset, length), block);
        }
    }

    private static (Cid Cid, ReadOnlyMemory<byte> Data)? ReadSection(ReadOnlyMemory<byte> bytes, out int length)
    {
        length = 0;
        if (!Varint.TryRead(bytes.Span, out var size, out var used, out _) || size == 0 || size > (ulong)(bytes.Length - used))
            return null;
        length = used + (int)size;
        var section = bytes[used..length];
        return Cid.TryRead(section.Span, out var cid, out var start, out _) && Block.Matches(cid, section.Span[start..])
            ? (cid, section[start..])
            : null;
    }

    private static int MeasureSection(Block block)
    {
        var size = block.Cid.Bytes.Length + block.Data.Length;
        return Varint.Size((ulong)size) + size;
    }

    private static void WriteSection(Block block, Span<byte> destination)
    {
        destination = destination[Varint.Write(destination, (ulong)(block.Cid.Bytes.Length + block.Data.Length))..];
        block.Cid.Bytes.CopyTo(destination);
        block.Data.Span.CopyTo(destination[block.Cid.Bytes.Length..]);
    }

    /// <summary>Returns the dag-cbor block <c>{"of": CID, "links": [CID, ...]}</c>.</summary>
    private static Block ListLinks(Block block)
    {
        var list = new ArrayBufferWriter<byte>();
        DagCbor.WriteMapHead(list, 2);
        DagCbor.WriteText(list, "of");
        DagCbor.WriteLink(list, block.Cid);
        DagCbor.WriteText(list, "links");
        DagCbor.WriteListHead(list, block.Links?.Count ?? 0);
        foreach (var link in block.Links ?? [])
            DagCbor.WriteLink(list, link);
        return new(CidPrefix.V1.Sum(Multicodec.DagCbor, list.WrittenSpan), list.WrittenMemory, null);
    }
}
