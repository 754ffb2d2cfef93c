using System.Buffers.Binary;
using System.Text;

namespace Crdt;

/// <summary>Keys of the stored state. The layout is specific to this library: replicas exchange only blocks and states.</summary>
/// <remarks>Keys that begin with a capital letter are left to the owner of the store.</remarks>
internal static class CrdtKeys
{
    public static ReadOnlySpan<byte> Heads => "h"u8;

    public static ReadOnlySpan<byte> Roots => "w"u8;

    public static ReadOnlySpan<byte> Missing => "q"u8;

    public static ReadOnlySpan<byte> KeyRecords => "k"u8;

    public static ReadOnlySpan<byte> Dirty => "d"u8;

    public static ReadOnlySpan<byte> Blocks => "r"u8;

    public static ReadOnlySpan<byte> BlocksByHeight => "l"u8;

    public static ReadOnlySpan<byte> Marks => "b"u8;

    public static ReadOnlySpan<byte> Writers => "s"u8;

    /// <summary>The <see cref="BlockHistory"/>. A store of format 1 has marks without it.</summary>
    public static ReadOnlySpan<byte> History => "t"u8;

    /// <summary>The progress of a state merge.</summary>
    public static ReadOnlySpan<byte> Merge => "v"u8;

    /// <summary>The pages and the seen set of an incoming state.</summary>
    public static ReadOnlySpan<byte> Staged => "z"u8;

    /// <summary>A queue of the migration.</summary>
    public static ReadOnlySpan<byte> UnreadAdditions => "u"u8;

    /// <summary>A queue of the migration.</summary>
    public static ReadOnlySpan<byte> UnsortedStamps => "x"u8;

    public static byte[] UnreadAddition(BlockId id, byte[] record) => [.. WithDigest(UnreadAdditions[0], id), .. record];

    public static byte[] UnsortedStamp(Stamp stamp) => [.. UnsortedStamps, .. stamp.ToBytes()];

    /// <summary>The <see cref="CounterRanges"/> of a writer's merged nodes.</summary>
    public static byte[] Writer(Guid writer) => [.. Writers, .. writer.ToByteArray()];

    public static byte[] Incoming(byte[] key) => [.. Staged, .. key];

    public static byte[] Page(int number) => [.. Staged, (byte)'a', .. ToBytes((ulong)number)];

    /// <summary>A stored block; value: its size.</summary>
    public static byte[] BlockByHeight(ulong height, BlockId id) => [.. BlocksByHeight, .. ToBytes(height), .. new NodeRef(id).ToBytes()];

    /// <summary>Prefix of the entries that do not fit into a record. No UTF-8 text has the last byte.</summary>
    public static byte[] Entries(byte[] record) => [(byte)'a', .. record.AsSpan(1), 0xFF];

    public static byte[] Entry(byte[] record, BlockId node) => [.. Entries(record), .. new NodeRef(node).ToBytes()];

    /// <summary>A current head; value: its height.</summary>
    public static byte[] Head(BlockId id) => WithDigest((byte)'h', id);

    /// <summary>The raw bytes of a block.</summary>
    public static byte[] Block(BlockId id) => WithDigest((byte)'r', id);

    /// <summary>Present: the block is merged; value: its stamp, if it has one.</summary>
    public static byte[] Processed(BlockId id) => WithDigest((byte)'b', id);

    /// <summary>Key of a root whose traversal is incomplete; value: height and whether another root covers it.</summary>
    public static byte[] Root(BlockId id) => WithDigest((byte)'w', id);

    /// <summary>A block that a walk waits for; value: digest of the walk's root, then the <see cref="MissingLink"/>.</summary>
    public static byte[] MissingBlock(BlockId id) => WithDigest((byte)'q', id);

    public static byte[] KeyRecord(string key)
    {
        var bytes = new byte[1 + Encoding.UTF8.GetByteCount(key)];
        bytes[0] = (byte)'k';
        Encoding.UTF8.GetBytes(key, bytes.AsSpan(1));
        return bytes;
    }

    public static BlockId Id(byte[] key) => BlockId.FromDigest(key.AsSpan(1));

    private static byte[] ToBytes(ulong number)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }

    private static byte[] WithDigest(byte kind, BlockId id)
    {
        var key = new byte[1 + BlockId.DigestLength];
        key[0] = kind;
        id.WriteDigest(key.AsSpan(1));
        return key;
    }
}
