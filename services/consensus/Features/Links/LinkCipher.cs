using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts.V1;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;

namespace Cluster.Consensus.Links;

/// <summary>
/// Encrypts the terms of a link. With the CID of the pin, the reader of one file could pin the whole directory or fetch it with IPFS.
/// Followers can derive the key, but they know the pinset anyway, and only the signature makes a link valid.
/// </summary>
internal static class LinkCipher
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int HeaderBytes = NonceBytes + TagBytes;

    /// <summary>Returns the nonce, the tag and the encrypted terms.</summary>
    public static ByteString Encrypt(LinkTerms terms, ApiKey key)
    {
        var plain = terms.ToByteArray();
        Span<byte> bytes = new byte[HeaderBytes + plain.Length];
        RandomNumberGenerator.Fill(bytes[..NonceBytes]);
        using var cipher = Create(key);
        cipher.Encrypt(bytes[..NonceBytes], plain, bytes[HeaderBytes..], bytes[NonceBytes..HeaderBytes]);
        return ByteString.CopyFrom(bytes);
    }

    /// <summary>Returns null unless the bytes were encrypted for this key.</summary>
    public static LinkTerms? Decrypt(ReadOnlySpan<byte> bytes, ApiKey key)
    {
        if (bytes.Length < HeaderBytes)
            return null;
        var plain = new byte[bytes.Length - HeaderBytes];
        using var cipher = Create(key);
        try
        {
            cipher.Decrypt(bytes[..NonceBytes], bytes[HeaderBytes..], bytes[NonceBytes..HeaderBytes], plain);
            return LinkTerms.Parser.ParseFrom(plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static AesGcm Create(ApiKey key) => new(
        HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.ASCII.GetBytes(key.Hash), KeyBytes, info: [.. "cluster-micro link terms"u8]),
        TagBytes);
}
