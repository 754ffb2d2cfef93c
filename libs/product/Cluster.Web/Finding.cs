using System.Globalization;
using System.Text;

namespace Cluster.Web;

/// <summary>Something that is wrong with a file of a site.</summary>
/// <param name="File">The path of the file from the root of the site, without a leading slash.</param>
/// <param name="Line">The line, counted from 1, or 0 if the finding is about the whole file.</param>
/// <param name="IsError">Whether the line or file is unusable. Otherwise the finding is a warning.</param>
/// <param name="Text">What is wrong. It has no control characters.</param>
public sealed record Finding(string File, int Line, bool IsError, string Text)
{
    private const int MaxQuotedLength = 80;

    public override string ToString() => Line == 0 ? $"{File}: {Text}" : $"{File}:{Line}: {Text}";

    /// <summary>Shortens a piece of a site's content and replaces its invisible characters, so that a message can contain it.</summary>
    public static string Quote(string text)
    {
        var runes = text.EnumerateRunes().Take(MaxQuotedLength + 1).ToArray();
        var shown = runes.Take(MaxQuotedLength).Select(static rune => IsInvisible(rune) ? "?" : rune.ToString());
        return string.Concat(shown) + (runes.Length > MaxQuotedLength ? "..." : "");
    }

    private static bool IsInvisible(Rune rune) => Rune.GetUnicodeCategory(rune)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
