using System.Security.Cryptography;
using Libp2p;

namespace Cluster.Consensus.Names;

/// <summary>
/// The secret from which the IPNS keys of all sites are derived. It stays in a file on the peers that sign, because followers can read
/// everything that is replicated.
/// </summary>
public sealed class NameSecret
{
    private const int Size = 32;

    // Far more than 64 digits need in any encoding.
    private const int MaxFileSize = 4096;

    private readonly byte[] _bytes;

    private NameSecret(byte[] bytes) => _bytes = bytes;

    /// <summary>Reads 64 hexadecimal digits, with any white space around them. Returns null for any other text.</summary>
    public static NameSecret? Parse(string text) => text.Trim() is { Length: Size * 2 } digits && digits.All(char.IsAsciiHexDigit)
        ? new NameSecret(Convert.FromHexString(digits))
        : null;

    /// <exception cref="ClusterException">The file cannot be read, or holds no secret.</exception>
    public static NameSecret Read(string path)
    {
        const string Advice = "Copy it from a peer or a backup. Only if no site has a name yet, create it with \"openssl rand -hex 32\"";
        try
        {
            using var reader = new StreamReader(path);
            var text = new char[MaxFileSize];
            return Parse(new string(text, 0, reader.ReadBlock(text))) ?? throw new ClusterException(
                ClusterErrorKind.FailedPrecondition, $"names_secret_file {path} must hold 64 hexadecimal digits. {Advice}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException(
                ClusterErrorKind.FailedPrecondition, $"names_secret_file cannot be read: {error.Message} {Advice}", error);
        }
    }

    /// <summary>Returns the key of a site. The derivation must never change, because the site's name follows from it.</summary>
    public PrivateKey DeriveKey(Guid site) => PrivateKey.FromEd25519Seed(HKDF.DeriveKey(
        HashAlgorithmName.SHA256, _bytes, Size, site.ToByteArray(bigEndian: true), "cluster-micro site key"u8.ToArray()));
}
