using System.Security.Cryptography;
using System.Text;

namespace Cluster.Backup;

/// <summary>The text at the start of an age file, which holds the key of that file, wrapped for one X25519 recipient.</summary>
internal static class AgeHeader
{
    /// <summary>With one recipient, every header has this size.</summary>
    public const int Size = 168;

    public const int FileKeySize = 16;

    /// <summary>The header has three values of 32 bytes, each in Base64 without padding.</summary>
    private const int ValueLength = 43;

    public static ReadOnlySpan<byte> VersionLine => "age-encryption.org/v1\n"u8;

    private static ReadOnlySpan<byte> StanzaStart => "-> X25519 "u8;

    public static byte[] Write(AgeKey key, byte[] fileKey)
    {
        var ephemeral = AgeKey.Generate();
        var wrapped = new byte[FileKeySize + AgeCipher.TagSize];
        using var cipher = CreateWrapper(ephemeral.Agree(key.PublicKey), ephemeral.PublicKey, key);
        cipher.Encrypt(new byte[AgeCipher.NonceSize], fileKey, wrapped);
        return Format(ephemeral.PublicKey, wrapped, fileKey);
    }

    /// <summary>Returns the key of the file, or null if <paramref name="key"/> does not unwrap it.</summary>
    /// <exception cref="InvalidDataException">The header is damaged, or has other recipients.</exception>
    public static byte[]? Read(AgeKey key, ReadOnlySpan<byte> header)
    {
        if (!header.StartsWith(VersionLine) || !header[VersionLine.Length..].StartsWith(StanzaStart))
            throw new InvalidDataException("it is not an age file for an X25519 key");
        var values = header[(VersionLine.Length + StanzaStart.Length)..];
        var share = Decode(values[..ValueLength]);
        var wrapped = Decode(values.Slice(ValueLength + 1, ValueLength));

        var fileKey = new byte[FileKeySize];
        using var cipher = CreateWrapper(key.Agree(share), share, key);
        if (!cipher.TryDecrypt(new byte[AgeCipher.NonceSize], wrapped, fileKey))
            return null;

        // A header has only one valid spelling, so this checks its syntax together with its MAC.
        return CryptographicOperations.FixedTimeEquals(Format(share, wrapped, fileKey), header) ? fileKey
            : throw new InvalidDataException("its header is damaged or has more than one recipient");
    }

    private static AgeCipher CreateWrapper(byte[] sharedSecret, byte[] share, AgeKey key) =>
        new(AgeCipher.DeriveKey(sharedSecret, [.. share, .. key.PublicKey], "age-encryption.org/v1/X25519"u8));

    private static byte[] Format(byte[] share, byte[] wrapped, byte[] fileKey)
    {
        byte[] signed = [.. VersionLine, .. StanzaStart, .. Encode(share), .. "\n"u8, .. Encode(wrapped), .. "\n---"u8];
        var mac = HMACSHA256.HashData(AgeCipher.DeriveKey(fileKey, [], "header"u8), signed);
        return [.. signed, .. " "u8, .. Encode(mac), .. "\n"u8];
    }

    private static byte[] Encode(byte[] value) => Encoding.ASCII.GetBytes(Convert.ToBase64String(value).TrimEnd('='));

    private static byte[] Decode(ReadOnlySpan<byte> text)
    {
        var value = new byte[AgeKey.Size];
        return Convert.TryFromBase64String(Encoding.ASCII.GetString(text) + "=", value, out var length) && length == value.Length ? value
            : throw new InvalidDataException("its header is damaged");
    }
}
