using System.Buffers;
using System.Globalization;
using System.Text;

namespace Cluster.Hosting.Logging;

/// <summary>
/// Keeps the text of a log message in its line and its column. Messages quote what clients have sent, and a client must not be able to
/// add a line to the log or to send escape sequences to the terminal that shows it.
/// </summary>
internal static class LogText
{
    // Control characters, the separators of lines and paragraphs, and the characters that reorder the text around them.
    private static readonly SearchValues<char> Unsafe = SearchValues.Create(
        [.. Span(0, 0x1f), .. Span(0x7f, 0x9f), .. Span(0x2028, 0x202e), .. Span(0x2066, 0x2069)]);

    /// <summary>Returns a message with such characters as escapes. A final line feed stays, as the access log of v1.1.6 has one.</summary>
    /// <param name="message">The formatted message.</param>
    /// <param name="state">The state of the log call. If its template has several lines, line feeds and tabs are its layout.</param>
    public static string Escape<TState>(string message, TState state)
    {
        var text = message.EndsWith('\n') ? message.AsSpan(0, message.Length - 1) : message;
        if (!text.ContainsAny(Unsafe))
            return message;
        var hasLayout = state is IEnumerable<KeyValuePair<string, object?>> values
            && values.Any(pair => pair is { Key: "{OriginalFormat}", Value: string template } && template.Contains('\n'));
        var escaped = new StringBuilder(message.Length + 16);
        foreach (var character in text)
        {
            if (!Unsafe.Contains(character) || (hasLayout && character is '\n' or '\t'))
                escaped.Append(character);
            else
                escaped.Append(ToEscape(character));
        }

        return escaped.Append(message.AsSpan(text.Length)).ToString();
    }

    private static string ToEscape(char character) => character switch
    {
        '\n' => @"\n",
        '\r' => @"\r",
        '\t' => @"\t",
        _ => string.Create(CultureInfo.InvariantCulture, $@"\u{(int)character:x4}"),
    };

    private static IEnumerable<char> Span(int first, int last) => Enumerable.Range(first, last - first + 1).Select(code => (char)code);
}
