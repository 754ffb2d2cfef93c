using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.Web;

/// <summary>Turns the name of an entry into one that a file system accepts, by writing what it forbids as in a URL: <c>a%3Ab</c>.</summary>
public static partial class LocalNames
{
    // File systems allow 255 bytes. The rest is left for the number that tells equal names apart.
    private const int MaxEscapedBytes = 240;
    private const int ShortenedLetters = 60;

    /// <summary>Returns whether a name has bytes that are not UTF-8, which are kept as lone surrogates.</summary>
    public static bool HasRawBytes(string name) => Enumerable.Range(0, name.Length).Any(index => IsRawByte(name, index));

    /// <summary>Returns the name itself if it is allowed.</summary>
    public static string Escape(string name, bool forWindows)
    {
        var text = new StringBuilder();
        for (var i = 0; i < name.Length; i++)
        {
            if (IsRawByte(name, i) || (forWindows && IsForbiddenOnWindows(name, i)))
                text.Append(CultureInfo.InvariantCulture, $"%{name[i] & 0xff:X2}");
            else
                text.Append(name[i]);
        }

        var escaped = text.ToString();
        return escaped == name || Encoding.UTF8.GetByteCount(escaped) <= MaxEscapedBytes
            ? escaped
            : string.Concat(escaped.EnumerateRunes().Take(ShortenedLetters)).TrimEnd('.', ' ');
    }

    /// <summary>Returns a name for the second or a later one of several entries whose names the file system takes for equal.</summary>
    public static string AddNumber(string name, int number) =>
        FormattableString.Invariant($"{Path.GetFileNameWithoutExtension(name)} ({number}){Path.GetExtension(name)}");

    private static bool IsRawByte(string name, int index) =>
        char.IsLowSurrogate(name[index]) && (index == 0 || !char.IsHighSurrogate(name[index - 1]));

    // Windows drops a dot or a space at the end of a name, and opens a device for a name such as NUL or aux.txt.
    private static bool IsForbiddenOnWindows(string name, int index) =>
        name[index] is < ' ' or '<' or '>' or ':' or '"' or '\\' or '|' or '?' or '*'
        || (index == name.Length - 1 && name[index] is '.' or ' ')
        || (index == 0 && DeviceName().IsMatch(name));

    [GeneratedRegex(@"^(CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[0-9¹²³]) *(\.|$)", RegexOptions.IgnoreCase)]
    private static partial Regex DeviceName();
}
