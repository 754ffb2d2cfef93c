using System.Buffers.Binary;
using System.Security.Cryptography;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Pulling;

/// <summary>The first half of the SHA-256 of the bytes of a file, or of the target of a link. Unlike a CID, it needs no chunker.</summary>
internal static class ContentDigest
{
    /// <exception cref="InvalidDataException">The hash has another length.</exception>
    public static UInt128 FromSha256(ReadOnlySpan<byte> hash) => hash.Length == SHA256.HashSizeInBytes
        ? BinaryPrimitives.ReadUInt128LittleEndian(hash)
        : throw new InvalidDataException("the peer has sent an outline without a hash");

    public static UInt128 Compute(ReadOnlySpan<byte> content) => FromSha256(SHA256.HashData(content));

    /// <summary>Reads a file, or a link without following it.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static UInt128 Read(string path, FileKind kind, CancellationToken cancellationToken)
    {
        if (kind == FileKind.Symlink)
        {
            var (target, error) = FileStatus.ReadLink(path);
            return error is null ? Compute(target) : throw new IOException(error);
        }

        using var file = LocalFiles.OpenRead(path);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var buffer = System.Buffers.MemoryPool<byte>.Shared.Rent(256 << 10);
        for (var offset = 0L; RandomAccess.Read(file, buffer.Memory.Span, offset) is > 0 and var read; offset += read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            hash.AppendData(buffer.Memory.Span[..read]);
        }

        return FromSha256(hash.GetHashAndReset());
    }
}
