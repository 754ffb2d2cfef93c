using System.Security.Cryptography;
using System.Text;

namespace Cluster.Contracts;

/// <summary>The secrets of users' keys. They have 256 random bits, so a fast hash without salt protects them.</summary>
public static class KeySecret
{
    /// <summary>Start of every secret, which tells it from a JSON web token.</summary>
    public const string Prefix = "cmk_";

    /// <summary>Creates a secret.</summary>
    public static string Create() => Prefix + RandomNumberGenerator.GetHexString(64, lowercase: true);

    /// <summary>Returns the ID of the key whose secret a text is, or else the text itself, which may be an ID.</summary>
    public static string ToId(string text) => (text = text.Trim()).StartsWith(Prefix, StringComparison.Ordinal) ? Hash(text)[..16] : text;

    /// <summary>Returns the stored form of a secret.</summary>
    public static string Hash(string secret) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));
}
