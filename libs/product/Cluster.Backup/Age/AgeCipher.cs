using System.Security.Cryptography;
using Libp2p.Native;

namespace Cluster.Backup;

/// <summary>ChaCha20-Poly1305 with the tag after the text. Not thread-safe.</summary>
/// <param name="key">The key of 32 bytes.</param>
/// <param name="usesSystem">Whether to use the system's implementation and not that of libsodium. Windows 10 has none.</param>
internal sealed class AgeCipher(byte[] key, bool usesSystem) : IDisposable
{
    public const int NonceSize = 12;
    public const int TagSize = 16;

    private readonly ChaCha20Poly1305? _system = usesSystem ? new(key) : null;

    public AgeCipher(byte[] key)
        : this(key, ChaCha20Poly1305.IsSupported)
    {
    }

    /// <summary>Derives a key for one purpose with HKDF-SHA-256.</summary>
    public static byte[] DeriveKey(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> salt, ReadOnlySpan<byte> purpose)
    {
        var derived = new byte[SHA256.HashSizeInBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, derived, salt, purpose);
        return derived;
    }

    public void Encrypt(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plain, Span<byte> encrypted)
    {
        if (_system is null)
            Sodium.ChaCha20Poly1305Encrypt(key, nonce, plain, encrypted);
        else
            _system.Encrypt(nonce, plain, encrypted[..^TagSize], encrypted[^TagSize..]);
    }

    /// <summary>Returns false if the bytes were changed or belong to another key or nonce.</summary>
    public bool TryDecrypt(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> encrypted, Span<byte> plain)
    {
        if (_system is null)
            return Sodium.ChaCha20Poly1305Decrypt(key, nonce, encrypted, plain);
        try
        {
            _system.Decrypt(nonce, encrypted[..^TagSize], encrypted[^TagSize..], plain);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose() => _system?.Dispose();
}
