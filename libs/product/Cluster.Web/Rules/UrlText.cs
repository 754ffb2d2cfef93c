using System.Buffers;
using System.Text;

namespace Cluster.Web.Rules;

/// <summary>Takes apart and escapes the URLs of rules. <see cref="Uri"/> would normalize what has to stay as it was written.</summary>
internal static class UrlText
{
    private const string Unreserved = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";

    private static readonly SearchValues<char> PathCharacters = SearchValues.Create(Unreserved + "/!$&'()*+,;=:@");
    private static readonly SearchValues<char> WrittenCharacters = SearchValues.Create(Unreserved + "/!$&'()*+,;=:@%?[]{}|^`\"<>");

    /// <summary>Escapes a decoded path.</summary>
    public static string EscapePath(string path) => Escape(path, PathCharacters);

    /// <summary>Keeps a part of a URL as it was written, and escapes only what a header cannot carry or a browser misreads.</summary>
    public static string EscapeWritten(string text) => Escape(text, WrittenCharacters);

    public static bool IsHttpUrl(string text) =>
        text.StartsWith("https://", StringComparison.OrdinalIgnoreCase) || text.StartsWith("http://", StringComparison.OrdinalIgnoreCase);

    /// <summary>Splits a URL that contains <c>//</c> at the end of its host and port.</summary>
    public static (string Origin, string Remainder) SplitOrigin(string url)
    {
        var end = url.IndexOfAny(['/', '?', '#'], url.IndexOf("//", StringComparison.Ordinal) + 2);
        return end < 0 ? (url, "") : (url[..end], url[end..]);
    }

    /// <summary>Returns the host of an origin in lower case, or null if the origin is not valid.</summary>
    public static string? FindHost(string origin)
    {
        var authority = origin[origin.IndexOf("//", StringComparison.Ordinal)..];
        var isPlain = !authority.AsSpan().ContainsAnyExcept(WrittenCharacters);
        return isPlain && Uri.TryCreate("http:" + authority, UriKind.Absolute, out var url) ? url.Host : null;
    }

    /// <summary>Splits a text at the first separator. The second part is null if there is none.</summary>
    public static (string Before, string? After) Cut(string text, char separator) =>
        text.IndexOf(separator, StringComparison.Ordinal) is >= 0 and var at ? (text[..at], text[(at + 1)..]) : (text, null);

    /// <summary>Decodes a parameter that is written as <c>name=value</c>.</summary>
    public static (string Name, string Value) ReadParameter(string parameter)
    {
        var (name, value) = Cut(parameter.Replace('+', ' '), '=');
        return (Uri.UnescapeDataString(name), Uri.UnescapeDataString(value ?? ""));
    }

    private static string Escape(string text, SearchValues<char> allowed)
    {
        if (!text.AsSpan().ContainsAnyExcept(allowed))
            return text;
        var escaped = new StringBuilder();
        foreach (var octet in Encoding.UTF8.GetBytes(text))
        {
            if (allowed.Contains((char)octet))
                escaped.Append((char)octet);
            else
                escaped.Append('%').Append(Convert.ToHexString([octet]));
        }

        return escaped.ToString();
    }
}
