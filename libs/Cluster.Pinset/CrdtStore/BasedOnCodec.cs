using Crdt;
using ProtobufReader = Cluster.Model.ProtobufReader;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// The field <c>based_on</c> (100) of an automatic write: the digest of the node with the user's addition that it derives from. It is
/// always the last field, so that users' writes are recognized without parsing.
/// </summary>
public static class BasedOnCodec
{
    private const int FieldLength = 3 + BlockId.DigestLength;

    private static ReadOnlySpan<byte> Header => [0xA2, 0x06, BlockId.DigestLength];

    /// <summary>Returns the base of a value; null for a user's write and for a malformed value.</summary>
    public static BlockId? Read(ReadOnlySpan<byte> value)
    {
        if (value.Length < FieldLength || !value[^FieldLength..].StartsWith(Header))
            return null;
        try
        {
            // A name or metadata can end with the same bytes.
            var reader = new ProtobufReader(value);
            var lastLength = 0;
            while (reader.Next())
                lastLength = reader.RawField.Length;
            return lastLength == FieldLength ? BlockId.FromDigest(value[^BlockId.DigestLength..]) : null;
        }
        catch (FormatException)
        {
            // The projection reports the value as unreadable.
            return null;
        }
    }

    /// <summary>Returns a value with a base, in place of the one that it has.</summary>
    public static byte[] Write(ReadOnlySpan<byte> value, BlockId basedOn)
    {
        Span<byte> digest = stackalloc byte[BlockId.DigestLength];
        basedOn.WriteDigest(digest);
        return [.. Read(value) is null ? value : value[..^FieldLength], .. Header, .. digest];
    }
}
