using System.Buffers.Binary;

namespace Crdt;

/// <summary>A key as format 1 and go-ds-crdt store it: only the blocks have the values of additions that lost.</summary>
internal sealed record LegacyKeyRecord(byte[]? Value, ulong Priority, BlockId[] Additions, BlockId[] EarlyTombstones)
{
    public const byte Format = 1;

    /// <summary>Whether the record says all without a block. Unless its node has a stamp, it is then valid in format 2 too.</summary>
    public bool IsPlain => this is { Value: not null, Additions.Length: 1, EarlyTombstones.Length: 0 };

    public static LegacyKeyRecord Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < 18 || bytes[0] != Format)
            throw new CrdtFormatException("a stored key has an unknown format");
        var rest = bytes[10..];
        var additions = ReadList(ref rest);
        var tombstones = ReadList(ref rest);
        return new(bytes[1] != 0 ? rest.ToArray() : null, BinaryPrimitives.ReadUInt64LittleEndian(bytes[2..]), additions, tombstones);
    }

    private static BlockId[] ReadList(ref ReadOnlySpan<byte> rest)
    {
        var ids = new BlockId[BinaryPrimitives.ReadInt32LittleEndian(rest)];
        rest = rest[sizeof(int)..];
        for (var i = 0; i < ids.Length; i++, rest = rest[BlockId.DigestLength..])
            ids[i] = BlockId.FromDigest(rest[..BlockId.DigestLength]);
        return ids;
    }
}
