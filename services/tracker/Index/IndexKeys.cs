using System.Buffers.Binary;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

/// <summary>
/// Keys of the index: <c>p</c> CID → row; <c>s</c> state CID → nothing; <c>r</c> time CID → nothing (retries, big endian ticks); <c>m</c> name → metadata of the
/// tracker; <c>u</c> CID CID → nothing (a version, and an update that needs it); <c>c</c> queue order CID → nothing (scrubbing);
/// <c>i</c> CID → nothing (pieces of unfinished uploads); <c>h</c> CID → the last hash of the copy;
/// <c>k</c> CID → the running time at which the copy became spare; <c>n</c> CID → the period in which the copy is held;
/// <c>o</c> number → the CID of such a period.
/// </summary>
internal static class IndexKeys
{
    /// <summary>Maximum length of a key in a stack buffer; CIDs with inline data may be longer.</summary>
    public const int StackLength = 256;

    public const int RetryPrefixLength = 9;

    public const int ScrubPrefixLength = 10;

    public static ReadOnlySpan<byte> Rows => "p"u8;

    public static ReadOnlySpan<byte> Retries => "r"u8;

    public static ReadOnlySpan<byte> Pieces => "i"u8;

    public static byte[] Piece(Cid cid) => [.. Pieces, .. cid.Bytes];

    public static byte[] Hash(Cid cid) => [(byte)'h', .. cid.Bytes];

    public static byte[] HeldCopy(Cid cid) => [(byte)'n', .. cid.Bytes];

    public static byte[] CopyNumber(ulong number) => [(byte)'o', .. BitConverter.GetBytes(number)];

    public static byte[] Mark(Cid cid) => [(byte)'k', .. cid.Bytes];

    public static int Length(Cid cid) => ScrubPrefixLength + cid.Bytes.Length;

    public static ReadOnlySpan<byte> Row(Span<byte> buffer, Cid cid)
    {
        buffer[0] = (byte)'p';
        cid.Bytes.CopyTo(buffer[1..]);
        return buffer[..(1 + cid.Bytes.Length)];
    }

    public static ReadOnlySpan<byte> InState(Span<byte> buffer, TrackedPinState state, Cid cid)
    {
        buffer[0] = (byte)'s';
        buffer[1] = (byte)state;
        cid.Bytes.CopyTo(buffer[2..]);
        return buffer[..(2 + cid.Bytes.Length)];
    }

    public static ReadOnlySpan<byte> Retry(Span<byte> buffer, DateTimeOffset at, Cid cid)
    {
        buffer[0] = (byte)'r';
        BinaryPrimitives.WriteInt64BigEndian(buffer[1..], at.UtcTicks);
        cid.Bytes.CopyTo(buffer[RetryPrefixLength..]);
        return buffer[..(RetryPrefixLength + cid.Bytes.Length)];
    }

    public static ReadOnlySpan<byte> Scrub(Span<byte> buffer, ScrubPosition position)
    {
        buffer[0] = (byte)'c';
        buffer[1] = (byte)position.Queue;
        BinaryPrimitives.WriteInt64BigEndian(buffer[2..], position.Order);
        position.Cid.Bytes.CopyTo(buffer[ScrubPrefixLength..]);
        return buffer[..Length(position.Cid)];
    }

    // A CID states its length, so none is the prefix of another.
    public static byte[] Updates(Cid source) => [(byte)'u', .. source.Bytes];

    public static byte[] Update(Cid source, Cid cid) => [.. Updates(source), .. cid.Bytes];

    public static DateTimeOffset RetryTime(ReadOnlySpan<byte> key) =>
        new(BinaryPrimitives.ReadInt64BigEndian(key[1..]), TimeSpan.Zero);
}
