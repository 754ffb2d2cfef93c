using Crdt;
using ProtobufReader = Cluster.Model.ProtobufReader;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// The field <c>based_on</c> (100) of an automatic write: digest and stamp of the node with the user's addition that it derives from.
/// It is always the last field, so that users' writes are recognized without parsing.
/// </summary>
public static class BasedOnCodec
{
    private const int HeaderLength = 3;

    /// <summary>Returns the base of a value; null for a user's write and for a malformed value.</summary>
    public static NodeRef? Read(ReadOnlySpan<byte> value)
    {
        if (!EndsWithField(value, BlockId.DigestLength) && !EndsWithField(value, NodeRef.MaxLength))
            return null;
        try
        {
            // A name or metadata can end with the same bytes.
            var reader = new ProtobufReader(value);
            var lastLength = 0;
            while (reader.Next())
                lastLength = reader.RawField.Length;
            return EndsWithField(value, lastLength - HeaderLength) ? NodeRef.Parse(value[^(lastLength - HeaderLength)..]) : null;
        }
        catch (FormatException)
        {
            // The projection reports the value as unreadable.
            return null;
        }
    }

    /// <summary>Returns a value with a base, in place of the one that it has.</summary>
    public static byte[] Write(ReadOnlySpan<byte> value, NodeRef basedOn)
    {
        var node = basedOn.ToBytes();
        var bare = Read(value) is { } old ? value[..^(HeaderLength + old.ToBytes().Length)] : value;
        return [.. bare, 0xA2, 0x06, (byte)node.Length, .. node];
    }

    private static bool EndsWithField(ReadOnlySpan<byte> value, int length) =>
        value.Length >= HeaderLength + length && value[^(HeaderLength + length)..] is [0xA2, 0x06, var found, ..] && found == length;
}
