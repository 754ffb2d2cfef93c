using System.Buffers;
using System.Globalization;
using System.Text;
using Ipld;

namespace Cluster.Web.Routing;

/// <summary>
/// Gives each path one spelling: percent-encoded in upper case, without empty segments or ".", and beginning with a slash. The router
/// works only on such paths. Names need not be UTF-8.
/// </summary>
public static class UrlPath
{
    private const string Plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~$&+,:;=@";

    private static readonly SearchValues<char> PlainOrSlash = SearchValues.Create(Plain + "/");
    private static readonly SearchValues<byte> PlainBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Plain));

    /// <summary>Returns the one spelling of a path; null if it has a segment "..", a NUL or a bad escape.</summary>
    public static string? Normalize(string path)
    {
        if (path is ['/', ..] && !path.AsSpan().ContainsAnyExcept(PlainOrSlash)
            && !path.Contains("//", StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal))
        {
            return path;
        }

        if (Decode(path) is not { } decoded)
            return null;
        var text = new StringBuilder(path.Length);
        foreach (var range in decoded.AsSpan().Split((byte)'/'))
        {
            var name = decoded.AsSpan(range);
            if (name is [(byte)'.', (byte)'.'] || name.Contains((byte)0))
                return null;
            if (name is not ([] or [(byte)'.']))
                text.Append('/').Append(Encode(name));
        }

        return (text.Length == 0 || decoded is [.., (byte)'/'] or [.., (byte)'/', (byte)'.'] ? text.Append('/') : text).ToString();
    }

    /// <summary>Returns the name of a file as a segment of a path.</summary>
    public static string Encode(ReadOnlySpan<byte> name)
    {
        var text = new StringBuilder(name.Length);
        foreach (var value in name)
            _ = PlainBytes.Contains(value) ? text.Append((char)value) : text.Append(CultureInfo.InvariantCulture, $"%{value:X2}");
        return text.ToString();
    }

    /// <summary>Returns a normalized path as the text that rules are compared with.</summary>
    public static string ToText(string path) =>
        path.Contains('%', StringComparison.Ordinal) && Decode(path) is { } bytes ? FileNameText.FromBytes(bytes) : path;

    /// <summary>Reverses <see cref="ToText"/>. Returns null if the text has a segment ".." or a NUL.</summary>
    public static string? FromText(string text) =>
        Normalize(string.Join('/', text.Split('/').Select(static name => Encode(FileNameText.ToBytes(name)))));

    /// <summary>Returns a query with its question mark, or nothing. Only what no header can carry is escaped.</summary>
    public static string FormatQuery(string query) => query.Length == 0 ? "" : "?" + string.Concat(
        Encoding.UTF8.GetBytes(query).Select(static value => value is > 0x20 and < 0x7f ? $"{(char)value}" : $"%{value:X2}"));

    /// <summary>Returns the bytes that a path or a segment stands for; null if it has a bad escape.</summary>
    public static byte[]? Decode(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var length = 0;
        for (var index = 0; index < bytes.Length; index++)
        {
            var value = bytes[index];
            if (value == '%')
            {
                if (bytes.AsSpan(index + 1) is not [var high, var low, ..] || !IsHex(high) || !IsHex(low))
                    return null;
                value = byte.Parse(bytes.AsSpan(index + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
                index += 2;
            }

            bytes[length++] = value;
        }

        return length == bytes.Length ? bytes : bytes[..length];
    }

    private static bool IsHex(byte value) => char.IsAsciiHexDigit((char)value);
}
