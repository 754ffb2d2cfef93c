using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Cluster.Backup;

/// <summary>
/// A file in the format age v1, for one X25519 recipient. Its content is encrypted in chunks of 64 KiB, so a reader that has seen the
/// start of the file can decrypt any range of it. An instance is such a reader, and is thread-safe.
/// </summary>
internal sealed class AgeFile
{
    /// <summary>The number of bytes before the first chunk, which <see cref="Open"/> needs.</summary>
    public const int PreambleSize = AgeHeader.Size + SaltSize;

    public const int ChunkSize = 64 * 1024;

    private const int SaltSize = 16;
    private const int EncryptedChunkSize = ChunkSize + AgeCipher.TagSize;

    private readonly byte[] _payloadKey;

    private AgeFile(byte[] fileKey, ReadOnlySpan<byte> preamble) =>
        _payloadKey = AgeCipher.DeriveKey(fileKey, preamble[AgeHeader.Size..PreambleSize], "payload"u8);

    public static long GetEncryptedSize(long plainSize) =>
        PreambleSize + plainSize + (Math.Max(1, CountChunks(plainSize)) * AgeCipher.TagSize);

    public static long GetPlainSize(long encryptedSize)
    {
        var (chunks, rest) = Math.DivRem(Math.Max(0, encryptedSize - PreambleSize), EncryptedChunkSize);
        return (chunks * ChunkSize) + Math.Max(0, rest - AgeCipher.TagSize);
    }

    /// <summary>Returns the chunks that hold a range of the content. The file may end within them.</summary>
    public static (long Offset, int Length) Locate(long plainOffset, int plainLength)
    {
        var first = plainOffset / ChunkSize;
        var count = CountChunks(plainOffset + plainLength) - first;
        return (PreambleSize + (first * EncryptedChunkSize), checked((int)count * EncryptedChunkSize));
    }

    /// <summary>Writes a whole file, which takes <see cref="GetEncryptedSize"/> bytes.</summary>
    public static void Encrypt(AgeKey key, ReadOnlySpan<byte> plain, Span<byte> file)
    {
        var fileKey = RandomNumberGenerator.GetBytes(AgeHeader.FileKeySize);
        AgeHeader.Write(key, fileKey).CopyTo(file);
        RandomNumberGenerator.Fill(file[AgeHeader.Size..PreambleSize]);
        using var cipher = new AgeCipher(new AgeFile(fileKey, file)._payloadKey);
        for (var number = 0; number == 0 || !plain.IsEmpty; number++)
        {
            var length = Math.Min(ChunkSize, plain.Length);
            var target = file.Slice(PreambleSize + (number * EncryptedChunkSize), length + AgeCipher.TagSize);
            cipher.Encrypt(GetNonce(number, isLast: length == plain.Length), plain[..length], target);
            plain = plain[length..];
        }
    }

    public static byte[] Encrypt(AgeKey key, ReadOnlySpan<byte> plain)
    {
        var file = new byte[GetEncryptedSize(plain.Length)];
        Encrypt(key, plain, file);
        return file;
    }

    /// <summary>Reads the start of a file. Returns null for a wrong key, which cannot be told from damage to the wrapped key.</summary>
    /// <exception cref="InvalidDataException">The start is damaged, or this is another kind of file.</exception>
    public static AgeFile? Open(AgeKey key, ReadOnlySpan<byte> preamble)
    {
        if (preamble.Length < PreambleSize)
            throw new InvalidDataException("it is too short for an age file");
        return AgeHeader.Read(key, preamble[..AgeHeader.Size]) is { } fileKey ? new(fileKey, preamble) : null;
    }

    /// <summary>Decrypts a whole file. Returns null where <see cref="Open"/> does.</summary>
    /// <exception cref="InvalidDataException">The file is damaged or truncated.</exception>
    public static byte[]? Decrypt(AgeKey key, ReadOnlySpan<byte> file)
    {
        if (Open(key, file) is not { } reader)
            return null;
        var plain = new byte[GetPlainSize(file.Length)];
        if (GetEncryptedSize(plain.Length) != file.Length)
            throw new InvalidDataException("it is truncated");

        using var cipher = new AgeCipher(reader._payloadKey);
        var rest = file[PreambleSize..];
        for (var number = 0; !rest.IsEmpty; number++)
        {
            var chunk = TakeChunk(ref rest);
            var target = plain.AsSpan(number * ChunkSize, chunk.Length - AgeCipher.TagSize);
            if (!cipher.TryDecrypt(GetNonce(number, isLast: rest.IsEmpty), chunk, target))
                throw new InvalidDataException("it is damaged or truncated");
        }

        return plain;
    }

    /// <summary>
    /// Decrypts a range from the bytes that <see cref="Locate"/> has named for it. The content of a damaged chunk reads as zeros, so that
    /// the blocks in the other chunks of a pack can still be restored.
    /// </summary>
    /// <returns>The number of bytes, which is smaller than <paramref name="plain"/> only at the end of the file.</returns>
    public (int Length, bool IsDamaged) Read(long plainOffset, ReadOnlySpan<byte> chunks, Span<byte> plain)
    {
        using var cipher = new AgeCipher(_payloadKey);
        var done = 0;
        var isDamaged = false;
        var skip = (int)(plainOffset % ChunkSize);
        for (var number = plainOffset / ChunkSize; done < plain.Length && chunks.Length > skip + AgeCipher.TagSize; number++, skip = 0)
        {
            var chunk = TakeChunk(ref chunks);
            var size = chunk.Length - AgeCipher.TagSize;
            var wanted = plain.Slice(done, Math.Min(size - skip, plain.Length - done));
            var whole = wanted.Length == size ? wanted : new byte[size];

            // A range does not show whether its last full chunk is also the last of the file.
            var isSound = (size == ChunkSize && cipher.TryDecrypt(GetNonce(number, isLast: false), chunk, whole))
                || (chunks.IsEmpty && cipher.TryDecrypt(GetNonce(number, isLast: true), chunk, whole));
            if (isSound)
                whole.Slice(skip, wanted.Length).CopyTo(wanted);
            else
                wanted.Clear();
            isDamaged |= !isSound;
            done += wanted.Length;
        }

        return (done, isDamaged);
    }

    private static ReadOnlySpan<byte> TakeChunk(scoped ref ReadOnlySpan<byte> rest)
    {
        var chunk = rest[..Math.Min(EncryptedChunkSize, rest.Length)];
        rest = rest[chunk.Length..];
        return chunk;
    }

    private static long CountChunks(long plainSize) => (plainSize + ChunkSize - 1) / ChunkSize;

    private static byte[] GetNonce(long number, bool isLast)
    {
        var nonce = new byte[AgeCipher.NonceSize];
        BinaryPrimitives.WriteInt64BigEndian(nonce.AsSpan(3), number);
        nonce[^1] = isLast ? (byte)1 : (byte)0;
        return nonce;
    }
}
