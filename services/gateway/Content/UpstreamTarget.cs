using System.Buffers;
using System.Globalization;
using System.Text;
using Cluster.Model;

namespace Cluster.Gateway.Content;

/// <summary>
/// Rebuilds the path and the query for the IPFS daemon. Kubo resolves <c>/ipfs/PINNED/..%2fOTHER</c> to OTHER, and redirects for some
/// parameters, so nothing that the reader wrote is passed on as it is.
/// </summary>
internal static class UpstreamTarget
{
    private static readonly string[] Parameters =
        ["format", "filename", "download", "dag-scope", "entity-bytes", "car-version", "car-order", "car-dups"];

    private static readonly SearchValues<byte> PlainBytes =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~$&+,:;=@"u8);

    /// <summary>Decodes a path, drops its empty segments and encodes it again. Names need not be UTF-8.</summary>
    /// <exception cref="ContentException">The path has a dot segment, a NUL or a bad escape.</exception>
    public static string NormalizePath(string rawPath)
    {
        var decoded = Decode(rawPath);
        var path = new StringBuilder(rawPath.Length);
        foreach (var range in decoded.Split((byte)'/'))
        {
            var segment = decoded[range];
            if (segment is [(byte)'.'] or [(byte)'.', (byte)'.'] || segment.Contains((byte)0))
                throw new ContentException(400, "the path must contain no NUL, and no segment that is \".\" or \"..\"");
            if (!segment.IsEmpty)
                path.Append('/');
            foreach (var value in segment)
                _ = PlainBytes.Contains(value) ? path.Append((char)value) : path.Append(CultureInfo.InvariantCulture, $"%{value:X2}");
        }

        return (path.Length == 0 || decoded[^1] == '/' ? path.Append('/') : path).ToString();
    }

    /// <summary>Returns the parameters of the gateway specifications with a question mark before them, or nothing.</summary>
    public static string FilterQuery(GoQuery query) =>
        FormatQuery(query.Pairs.Where(static pair => Parameters.Contains(pair.Key)).DistinctBy(static pair => pair.Key));

    /// <summary>Returns parameters encoded and with a question mark before them, or nothing.</summary>
    public static string FormatQuery(IEnumerable<KeyValuePair<string, string>> pairs) => string.Concat(
        pairs.Select(static (pair, index) => $"{(index == 0 ? '?' : '&')}{GoQuery.Escape(pair.Key)}={GoQuery.Escape(pair.Value)}"));

    private static bool IsHex(byte value) => char.IsAsciiHexDigit((char)value);

    private static ReadOnlySpan<byte> Decode(string rawPath)
    {
        var bytes = Encoding.UTF8.GetBytes(rawPath);
        var length = 0;
        for (var index = 0; index < bytes.Length; index++)
        {
            var value = bytes[index];
            if (value == '%')
            {
                if (bytes.AsSpan(index + 1) is not [var high, var low, ..] || !IsHex(high) || !IsHex(low))
                    throw new ContentException(400, "a percent sign in the path must be followed by two hexadecimal digits");
                value = byte.Parse(bytes.AsSpan(index + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
                index += 2;
            }

            bytes[length++] = value;
        }

        return bytes.AsSpan(0, length);
    }
}
