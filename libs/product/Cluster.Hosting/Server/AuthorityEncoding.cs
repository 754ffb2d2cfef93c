using System.Buffers;
using System.Text;

namespace Cluster.Hosting;

/// <summary>
/// A decoder of HTTP/2's <c>:authority</c> that replaces the characters that no host name has. On a Unix socket the gRPC clients of
/// Python, C++ and Java send its path there. Kestrel would reset their streams, and decoding is its only hook before that check.
/// </summary>
public sealed class AuthorityEncoding : Encoding
{
    private static readonly AuthorityEncoding Instance = new();

    private static readonly SearchValues<byte> Kept =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._:[]"u8);

    private AuthorityEncoding()
    {
    }

    /// <summary>Returns the encoding of a header for Kestrel's <c>RequestHeaderEncodingSelector</c>; null for the default.</summary>
    public static Encoding? Select(string header) => header == ":authority" ? Instance : null;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex)
    {
        foreach (var value in bytes.AsSpan(byteIndex, byteCount))
            chars[charIndex++] = Kept.Contains(value) ? (char)value : '~';
        return byteCount;
    }

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        ASCII.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetCharCount(byte[] bytes, int index, int count) => count;

    public override int GetByteCount(char[] chars, int index, int count) => count;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetMaxByteCount(int charCount) => charCount;
}
