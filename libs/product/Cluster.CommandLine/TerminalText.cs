namespace Cluster.CommandLine;

/// <summary>Text of other users, made safe for a terminal.</summary>
public static class TerminalText
{
    /// <summary>Returns the text on one line, with control characters and changes of direction spelled out.</summary>
    public static string Escape(string text) => text.Any(IsUnsafe) ? string.Concat(text.Select(Escape)) : text;

    /// <summary>Escapes a text that may have several lines, and keeps its line feeds.</summary>
    public static string EscapeLines(string text) => string.Join('\n', text.Split('\n').Select(Escape));

    internal static string Escape(char c) => IsUnsafe(c) ? $"\\u{(int)c:x4}" : c.ToString();

    internal static bool IsUnsafe(char c) => char.IsControl(c) || (int)c is (>= 0x2028 and <= 0x202e) or (>= 0x2066 and <= 0x2069);
}
