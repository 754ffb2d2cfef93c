namespace Cluster.Ctl.Output;

/// <summary>Text of other users, made safe for one line of a terminal.</summary>
internal static class TerminalText
{
    /// <summary>Returns the text with control characters and changes of direction spelled out.</summary>
    public static string Escape(string text) =>
        text.Any(IsUnsafe) ? string.Concat(text.Select(c => IsUnsafe(c) ? $"\\u{(int)c:x4}" : c.ToString())) : text;

    private static bool IsUnsafe(char c) => char.IsControl(c) || (int)c is (>= 0x2028 and <= 0x202e) or (>= 0x2066 and <= 0x2069);
}
