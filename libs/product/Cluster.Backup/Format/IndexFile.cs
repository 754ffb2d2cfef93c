using System.Buffers.Binary;
using System.Security.Cryptography;
using Ipld;

namespace Cluster.Backup;

/// <summary>The position of a block in a pack.</summary>
/// <param name="Key">The result of <see cref="GetKey"/>.</param>
/// <param name="Pack">The number of the pack, in an index file or in an <see cref="Archive"/>.</param>
/// <param name="Offset">The start of the block's section in the pack.</param>
/// <param name="Length">The length of the section, together with that of its list of links if it has one.</param>
/// <param name="HasLinks">Whether a walk has to read the block.</param>
internal readonly record struct IndexRow(UInt128 Key, int Pack, int Offset, int Length, bool HasLinks)
{
    public const int Size = 32;

    /// <summary>Whether a block that we cannot decode is known to have no links. Without this, a walk has to read it.</summary>
    public bool IsKnownLeaf { get; init; }

    public static UInt128 GetKey(Cid cid)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(cid.ToV1().Bytes, hash);
        return ReadKey(hash);
    }

    public static UInt128 ReadKey(ReadOnlySpan<byte> row) => BinaryPrimitives.ReadUInt128BigEndian(row);

    public static IndexRow Read(ReadOnlySpan<byte> row) => new(
        ReadKey(row),
        BinaryPrimitives.ReadInt32BigEndian(row[16..]),
        BinaryPrimitives.ReadInt32BigEndian(row[20..]),
        BinaryPrimitives.ReadInt32BigEndian(row[24..]),
        (BinaryPrimitives.ReadInt32BigEndian(row[28..]) & 1) != 0)
    {
        IsKnownLeaf = (BinaryPrimitives.ReadInt32BigEndian(row[28..]) & 2) != 0,
    };

    public static int CompareKeys(IndexRow left, IndexRow right) => left.Key.CompareTo(right.Key);

    /// <summary>Returns whether the row alone shows that nothing is below its block.</summary>
    public bool IsLeaf(Cid cid) => !HasLinks && (IsKnownLeaf || Block.IsDecodable(cid));

    public void Write(Span<byte> row)
    {
        BinaryPrimitives.WriteUInt128BigEndian(row, Key);
        BinaryPrimitives.WriteInt32BigEndian(row[16..], Pack);
        BinaryPrimitives.WriteInt32BigEndian(row[20..], Offset);
        BinaryPrimitives.WriteInt32BigEndian(row[24..], Length);
        BinaryPrimitives.WriteInt32BigEndian(row[28..], (HasLinks ? 1 : 0) | (IsKnownLeaf ? 2 : 0));
    }
}

/// <summary>A pack as an index file names it.</summary>
internal readonly record struct IndexedPack(string Name, int Size);

/// <summary>
/// A file in <c>index/</c>. It has all rows of each of its packs, so a lost file costs only the time to read those packs.
/// </summary>
/// <param name="Packs">The packs, which the rows name by their position.</param>
/// <param name="Rows">The rows, sorted by key.</param>
internal sealed record IndexFile(IReadOnlyList<IndexedPack> Packs, IReadOnlyList<IndexRow> Rows)
{
    private const int HeaderSize = 16;
    private const int PackSize = SHA256.HashSizeInBytes + sizeof(int);

    private static ReadOnlySpan<byte> Magic => "CMINDEX1"u8;

    /// <summary>Returns null unless the bytes are a valid index file.</summary>
    public static IndexFile? Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderSize || !bytes.StartsWith(Magic))
            return null;
        long packCount = BinaryPrimitives.ReadUInt32BigEndian(bytes[8..]), rowCount = BinaryPrimitives.ReadUInt32BigEndian(bytes[12..]);
        if (HeaderSize + (packCount * PackSize) + (rowCount * IndexRow.Size) != bytes.Length)
            return null;
        var (packs, rows) = (new IndexedPack[packCount], new IndexRow[rowCount]);
        bytes = bytes[HeaderSize..];
        for (var i = 0; i < packs.Length; i++, bytes = bytes[PackSize..])
        {
            var hash = Convert.ToHexStringLower(bytes[..SHA256.HashSizeInBytes]);
            packs[i] = new(FileNames.Pack(hash), BinaryPrimitives.ReadInt32BigEndian(bytes[SHA256.HashSizeInBytes..]));
            if (packs[i].Size is < 0 or > PackFormat.MaxSize)
                return null;
        }

        for (var i = 0; i < rows.Length; i++, bytes = bytes[IndexRow.Size..])
        {
            var row = rows[i] = IndexRow.Read(bytes);
            if ((uint)row.Pack >= packs.Length || row.Offset < 0 || row.Length <= 0 || row.Length > packs[row.Pack].Size - row.Offset
                || (i > 0 && row.Key < rows[i - 1].Key))
            {
                return null;
            }
        }

        return new(packs, rows);
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[HeaderSize + (Packs.Count * PackSize) + (Rows.Count * IndexRow.Size)];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), Packs.Count);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(12), Rows.Count);
        var rest = bytes.AsSpan(HeaderSize);
        foreach (var pack in Packs)
        {
            Convert.FromHexString(FileNames.GetHash(pack.Name)).CopyTo(rest);
            BinaryPrimitives.WriteInt32BigEndian(rest[SHA256.HashSizeInBytes..], pack.Size);
            rest = rest[PackSize..];
        }

        foreach (var row in Rows)
        {
            row.Write(rest);
            rest = rest[IndexRow.Size..];
        }

        return bytes;
    }
}
