using System.Globalization;
using System.Security.Cryptography;
using Cluster.Model;
using Libp2p.Native;

namespace Cluster.Backup;

/// <summary>An X25519 identity of age, which decrypts the files that were encrypted for its recipient.</summary>
public sealed class AgeKey
{
    /// <summary>The size of the largest key file.</summary>
    public const int MaxFileSize = 64 * 1024;

    internal const int Size = 32;

    private const string SecretPrefix = "age-secret-key-";

    private static readonly (string Prefix, string Name)[] OtherKinds =
    [
        ("age-secret-key-pq-", "a post-quantum key"),
        ("age-plugin-", "the identity of an age plugin"),
        ("age1", "only a recipient, which is a public key"),
        ("ssh-", "a public SSH key"),
        ("-----begin openssh", "an SSH key"),
        ("-----begin rsa", "an RSA key"),
        ("-----begin pgp", "a PGP key"),
    ];

    private readonly byte[] _secret;

    private AgeKey(byte[] secret)
    {
        _secret = secret;
        Sodium.X25519Base(secret, PublicKey);
    }

    /// <summary>The public key as age prints it.</summary>
    public string Recipient => Bech32.Encode("age", PublicKey);

    internal byte[] PublicKey { get; } = new byte[Size];

    public static AgeKey Generate() => new(RandomNumberGenerator.GetBytes(Size));

    /// <summary>Reads a file that <c>age-keygen</c> has written, also after an editor has changed its encoding or line ends.</summary>
    /// <exception cref="FormatException">The file has no usable key, or a damaged one. The message never quotes the file.</exception>
    public static AgeKey[] ParseFile(ReadOnlySpan<byte> content)
    {
        if (content.Length > MaxFileSize)
            throw new FormatException($"it is larger than {MaxFileSize / 1024} KiB, so it is not a key file");
        if (content.StartsWith(AgeHeader.VersionLine) || content.StartsWith("-----BEGIN AGE"u8))
            throw new FormatException("it is itself encrypted: decrypt it with 'age -d' first");

        // Files that were joined may each have brought a byte order mark.
        var lines = TextFileDecoder.Decode(content).ToLowerInvariant()
            .Split(['\r', '\n', '\uFEFF'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        AgeKey[] keys = [.. lines.Where(static line => line.StartsWith(SecretPrefix, StringComparison.Ordinal) && NameOther(line) is null)
            .Select(static line => new AgeKey(Bech32.Decode(SecretPrefix, line, Size)
                ?? throw new FormatException("a key in it is incomplete or has a typing error: compare it with your other copy")))];
        if (keys.Length > 0)
            return keys;
        throw new FormatException(lines.Select(NameOther).OfType<string>().FirstOrDefault() is { } kind
            ? $"it holds {kind}, but backups need a secret X25519 key, as 'age-keygen' writes it without options"
            : "it has no line that begins with AGE-SECRET-KEY-1: name a file as 'age-keygen' writes it");
    }

    /// <summary>Returns the text of a key file, in the form of <c>age-keygen</c>.</summary>
    public string ToFileText(DateTimeOffset created) => string.Create(CultureInfo.InvariantCulture,
        $"# created: {created.UtcDateTime:s}Z\n# public key: {Recipient}\n{Bech32.Encode(SecretPrefix, _secret).ToUpperInvariant()}\n");

    /// <summary>Returns the secret that this key shares with the owner of a public key.</summary>
    /// <exception cref="InvalidDataException">The public key is a point of low order, for which the secret is known.</exception>
    internal byte[] Agree(ReadOnlySpan<byte> publicKey)
    {
        var shared = new byte[Size];
        return Sodium.X25519(_secret, publicKey, shared) ? shared : throw new InvalidDataException("its header has an invalid key");
    }

    private static string? NameOther(string line) =>
        Array.Find(OtherKinds, kind => line.StartsWith(kind.Prefix, StringComparison.Ordinal)).Name;
}
