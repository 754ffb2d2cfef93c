namespace Cluster.CommandLine;

/// <summary>Breaks the lines of a help text that are wider than the screen.</summary>
internal static class HelpWrapper
{
    /// <summary>The width without a terminal, and the most on one. The shell tests of v1.1.6 require it.</summary>
    public const int MaxWidth = 120;

    private const int MinWidth = 40;
    private const int MinColumnWidth = 30;
    private const int TextIndent = 3;
    private const int HangingIndent = 8;

    /// <summary>Wraps the second column of lists and refills paragraphs. Examples stay whole, so that they can be copied.</summary>
    public static string Wrap(string text, int width)
    {
        width = Math.Clamp(width, MinWidth, MaxWidth);
        var (lines, wrapped) = (text.Split('\n'), new List<string>());
        for (var i = 0; i < lines.Length;)
        {
            var paragraph = lines.Skip(i).TakeWhile(IsProse).ToList();
            if (paragraph.Exists(line => line.Length > width))
                wrapped.AddRange(Fill(string.Join(' ', paragraph), new string(' ', TextIndent), TextIndent, width));
            else
                wrapped.AddRange(paragraph.Count > 0 ? paragraph : WrapRow(lines[i], width));
            i += Math.Max(1, paragraph.Count);
        }

        return string.Join('\n', wrapped);
    }

    private static int GetIndent(string line) => line.Length - line.TrimStart(' ').Length;

    private static bool IsProse(string line) => GetIndent(line) == TextIndent && line.Trim().Length > 0 && FindGap(line) < 0;

    private static int FindGap(string line) =>
        line.TrimEnd().IndexOf("  ", Math.Min(GetIndent(line), line.TrimEnd().Length), StringComparison.Ordinal);

    private static List<string> WrapRow(string line, int width)
    {
        if (line.Length <= width || FindGap(line) is not (>= 0 and var gap))
            return [line];
        var column = gap + GetIndent(line[gap..]);
        return width - column >= MinColumnWidth
            ? Fill(line[column..], line[..column], column, width)
            : [line[..gap], .. Fill(line[column..], new string(' ', HangingIndent), HangingIndent, width)];
    }

    private static List<string> Fill(string text, string start, int indent, int width)
    {
        var lines = new List<string>();

        // The default of an option and its variable stay together.
        var end = text.IndexOf("(default: ", StringComparison.Ordinal) is >= 0 and var at ? at : text.Length;
        foreach (var word in text[..end].Split(' ').Append(text[end..]).Where(static word => word.Length > 0))
        {
            if (lines.Count > 0 && lines[^1].Length + 1 + word.Length <= width)
                lines[^1] += " " + word;
            else
                lines.Add((lines.Count == 0 ? start : new string(' ', indent)) + word);
        }

        return lines;
    }
}
