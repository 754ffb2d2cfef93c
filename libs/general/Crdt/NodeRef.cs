namespace Crdt;

/// <summary>A node's id, and its stamp if one is known. Only the stamp tells that a deleted node was merged.</summary>
public readonly record struct NodeRef(BlockId Id, Stamp Stamp = default)
{
    /// <summary>Bytes of a reference with a stamp.</summary>
    public const int MaxLength = BlockId.DigestLength + Stamp.Length;

    internal int Length => Stamp.IsDefined ? MaxLength : BlockId.DigestLength;

    /// <summary>Reads a digest, which a stamp may follow.</summary>
    /// <exception cref="CrdtFormatException">The bytes are something else.</exception>
    public static NodeRef Parse(ReadOnlySpan<byte> bytes) =>
        bytes.Length == MaxLength && Stamp.FromBytes(bytes[BlockId.DigestLength..]) is { IsDefined: true } stamp
            ? new(BlockId.FromDigest(bytes[..BlockId.DigestLength]), stamp)
            : new(BlockId.FromDigest(bytes));

    public byte[] ToBytes()
    {
        var bytes = new byte[Length];
        Id.WriteDigest(bytes);
        if (Stamp.IsDefined)
            Stamp.Write(bytes.AsSpan(BlockId.DigestLength));
        return bytes;
    }
}
