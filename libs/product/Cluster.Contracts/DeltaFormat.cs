using System.Buffers.Binary;
using System.Security.Cryptography;
using Ipld;

namespace Cluster.Contracts;

/// <summary>The limits and the fingerprints of uploads that leave out known blocks.</summary>
public static class DeltaFormat
{
    /// <summary>The most blocks of such an upload, and the most that are listed of its base.</summary>
    public const int MaxBlocks = 20_000_000;

    /// <summary>The most pieces of one sender. One upload ends at most 2,442 for their leaves, and 2,048 for their bytes.</summary>
    public const int MaxPieces = 5000;

    /// <summary>The most leaves of a piece. The node that links them stays below 1 MiB.</summary>
    public const int MaxPieceLeaves = 8192;

    /// <summary>The longest CID that is listed or put into a piece. Only a CID with inline content is longer.</summary>
    public const int MaxCidBytes = 96;

    /// <summary>The size of a fingerprint in a list, where it is big-endian.</summary>
    public const int FingerprintBytes = sizeof(ulong);

    /// <summary>
    /// Returns the bytes of leaves that make one piece of an upload. Small pieces fit into memory and keep the sender and the holders busy
    /// at the same time, but their number is limited.
    /// </summary>
    public static long GetPieceBytes(long contentBytes) =>
        Math.Max(Math.Clamp(contentBytes / 256, 32 << 20, 256 << 20), contentBytes / 2048);

    /// <summary>Returns whether a piece may have a block, which it may if the block has no links.</summary>
    public static bool FitsInPiece(IpldBlock block) =>
        block.Cid.Bytes.Length <= MaxCidBytes && BlockLinks.Read(block.Cid.Codec, block.Data.Span) is [];

    /// <summary>Returns the fingerprint of a block. A collision costs only a refusal, because the peer compares whole CIDs.</summary>
    public static ulong GetFingerprint(Cid block)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(block.ToV1().Bytes, hash);
        return BinaryPrimitives.ReadUInt64BigEndian(hash);
    }
}
