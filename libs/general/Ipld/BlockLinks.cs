namespace Ipld;

/// <summary>Reads the links of raw, dag-pb and dag-cbor blocks.</summary>
public static class BlockLinks
{
    private const byte DataTag = 0x0A;

    /// <summary>Returns the links of a block; null if it is malformed or has another codec.</summary>
    public static IReadOnlyList<Cid>? Read(ulong codec, ReadOnlySpan<byte> data)
    {
        try
        {
            return codec switch
            {
                Multicodec.Raw => [],
                Multicodec.DagPb when HasOnlyData(data) => [],
                Multicodec.DagPb => [.. DagPbNode.DecodeLinks(data).Select(static link => link.Cid)],
                Multicodec.DagCbor => DagCbor.Links(data),
                _ => null,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    // Decoding a leaf would copy it.
    internal static bool HasOnlyData(ReadOnlySpan<byte> node) =>
        node is [DataTag, .. var rest] && Varint.TryRead(rest, out var size, out var read, out _) && size == (ulong)(rest.Length - read);
}
