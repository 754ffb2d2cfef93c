using System.Buffers.Binary;
using System.Numerics;
using Ipld;

namespace Cluster.Connector.Blocks;

/// <summary>A row of the table, with its stored form. Does no I/O.</summary>
/// <param name="Facts">The size and the links.</param>
/// <param name="Own">The last hash of the block; null if there is none, or if the block was damaged since.</param>
/// <param name="Tree">The hashes of a node and all below it. A block without links has none.</param>
internal sealed record BlockRow(BlockFacts Facts, HashMark? Own = null, HashMark? Tree = null)
{
    /// <summary>The first byte of the key of each row.</summary>
    public const byte Tag = (byte)'b';

    /// <summary>Raise this with any change of the format or of a decoder of links. The table is then discarded.</summary>
    private const byte Version = 2;

    /// <summary>Whether the rows of all children have shown that they have no links. Like those, that never changes.</summary>
    public bool HasOnlyLeaves { get; init; }

    /// <summary>The part of the key that the rows of one block have in common under all codecs.</summary>
    public static byte[] GetPrefix(Multihash hash) => [Tag, .. hash.Bytes];

    public static byte[] GetKey(Cid cid) => [Tag, .. cid.Multihash.Bytes, .. Varint.ToBytes(cid.Codec)];

    /// <summary>Returns the block of a key; null if the key is damaged.</summary>
    public static Multihash? FindHash(ReadOnlySpan<byte> key) => Multihash.TryMeasure(key[1..], out var length, out _, out _, out _)
        && Multihash.TryFromBytes(key.Slice(1, length), out var hash, out _) ? hash : null;

    /// <summary>Returns null if the value is damaged, belongs to another key or has another version.</summary>
    public static BlockRow? TryDecode(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (value is not [Version, _, _, _, _, ..] || BinaryPrimitives.ReadUInt32LittleEndian(value[^4..]) != GetChecksum(key, value[..^4]))
            return null;
        using var reader = new BinaryReader(new MemoryStream(value[1..^4].ToArray()));
        var (size, hasOnlyLeaves, own, tree) = (reader.Read7BitEncodedInt(), reader.ReadBoolean(), ReadMark(reader), ReadMark(reader));
        List<Cid> links = [];
        for (var rest = value[(1 + (int)reader.BaseStream.Position)..^4]; !rest.IsEmpty;)
        {
            if (!Cid.TryRead(rest, out var link, out var length, out _))
                return null;
            links.Add(link);
            rest = rest[length..];
        }

        return new(new(size, links), own, tree) { HasOnlyLeaves = hasOnlyLeaves };
    }

    public byte[] Encode(ReadOnlySpan<byte> key)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Version);
        writer.Write7BitEncodedInt(Facts.Size);
        writer.Write(HasOnlyLeaves);
        WriteMark(writer, Own);
        WriteMark(writer, Tree);
        foreach (var link in Facts.Links)
            writer.Write(link.Bytes);
        writer.Write(GetChecksum(key, stream.GetBuffer().AsSpan(0, (int)stream.Length)));
        return stream.ToArray();
    }

    private static uint GetChecksum(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => AddCrc(AddCrc(uint.MaxValue, key), value);

    private static uint AddCrc(uint crc, ReadOnlySpan<byte> bytes)
    {
        foreach (var each in bytes)
            crc = BitOperations.Crc32C(crc, each);
        return crc;
    }

    // The times of a single block are equal, so each further one takes one byte.
    private static void WriteMark(BinaryWriter writer, HashMark? mark)
    {
        var flags = mark is null ? MarkFlags.None
            : MarkFlags.Exists | (mark.YoungAt != 0 ? MarkFlags.Young : 0) | (mark.IsInDoubt ? MarkFlags.InDoubt : 0)
                | (mark.LastCopy != 0 ? MarkFlags.TwoCopies : 0);
        writer.Write((byte)flags);
        if (mark is null)
            return;
        writer.Write7BitEncodedInt64(mark.HashedAt);
        writer.Write7BitEncodedInt64(mark.SeenAt - mark.HashedAt);
        writer.Write7BitEncodedInt64(mark.MadeAt - mark.HashedAt);
        writer.Write7BitEncodedInt64(mark.Bytes);
        if (flags.HasFlag(MarkFlags.Young))
            writer.Write7BitEncodedInt64(mark.YoungAt - mark.HashedAt);
        writer.Write(mark.FirstCopy);
        if (flags.HasFlag(MarkFlags.TwoCopies))
            writer.Write(mark.LastCopy);
    }

    private static HashMark? ReadMark(BinaryReader reader)
    {
        var flags = (MarkFlags)reader.ReadByte();
        if (flags == MarkFlags.None)
            return null;
        var hashedAt = reader.Read7BitEncodedInt64();
        return new()
        {
            HashedAt = hashedAt,
            SeenAt = hashedAt + reader.Read7BitEncodedInt64(),
            MadeAt = hashedAt + reader.Read7BitEncodedInt64(),
            Bytes = reader.Read7BitEncodedInt64(),
            YoungAt = flags.HasFlag(MarkFlags.Young) ? hashedAt + reader.Read7BitEncodedInt64() : 0,
            FirstCopy = reader.ReadUInt64(),
            LastCopy = flags.HasFlag(MarkFlags.TwoCopies) ? reader.ReadUInt64() : 0,
            IsInDoubt = flags.HasFlag(MarkFlags.InDoubt),
        };
    }

    [Flags]
    private enum MarkFlags : byte
    {
        None = 0,
        Exists = 1,
        Young = 2,
        InDoubt = 4,
        TwoCopies = 8,
    }
}
