using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Cluster.Web.Routing;

namespace Cluster.Web;

/// <summary>Turns the name of an entry into one that a file system accepts, by writing what it forbids as in a URL: <c>a%3Ab</c>.</summary>
public static partial class LocalNames
{
    private const int MaxLength = 255;

    // The rest is left for the number that tells equal names apart.
    private const int MaxChangedBytes = 240;

    /// <summary>Returns whether a name has bytes that are not UTF-8, which are kept as lone surrogates.</summary>
    public static bool HasRawBytes(string name) => Enumerable.Range(0, name.Length).Any(index => IsRawByte(name, index));

    /// <summary>Returns the name itself if its characters are allowed.</summary>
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
        return escaped == name ? name : Shorten(escaped);
    }

    /// <summary>Returns the name under which an entry is saved on this machine.</summary>
    /// <remarks>Windows and macOS allow 255 characters, and other systems 255 bytes.</remarks>
    public static string Fit(string name, bool forWindows) =>
        Limit(Escape(name, forWindows), countsBytes: !forWindows && !OperatingSystem.IsMacOS());

    /// <summary>Returns a name that every system allows.</summary>
    public static string FitEverywhere(string name) => Limit(Escape(name, forWindows: true), countsBytes: true);

    /// <summary>Returns a name for the second or a later one of several entries whose names the file system takes for equal.</summary>
    public static string AddNumber(string name, int number)
    {
        var start = Shorten(name);
        return FormattableString.Invariant($"{Path.GetFileNameWithoutExtension(start)} ({number}){Path.GetExtension(start)}");
    }

    private static string Limit(string name, bool countsBytes) =>
        (countsBytes ? Encoding.UTF8.GetByteCount(name) : name.Length) <= MaxLength ? name : Shorten(name);

    /// <summary>Cuts a long name before its extension, so that the file still opens in its program.</summary>
    private static string Shorten(string name)
    {
        if (Encoding.UTF8.GetByteCount(name) <= MaxChangedBytes)
            return name;
        var extension = LinkNames.GetExtension(name);
        Utf8.FromUtf16(name, stackalloc byte[MaxChangedBytes - extension.Length], out var length, out _);
        var start = name[..length].TrimEnd('.', ' ');
        return (start.Length > 0 ? start : "_") + extension;
    }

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
