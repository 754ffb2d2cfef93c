using System.Globalization;
using System.Text;
using Cluster.CommandLine;

namespace Cluster.Ctl.Output;

/// <summary>
/// Aligns rows for a terminal. A long list comes in pages, and a column only grows from one page to the next. If the first page does
/// not fit, optional columns are left out and then names are shortened. CIDs and IDs are never cut, because people copy them.
/// Not thread-safe.
/// </summary>
internal sealed class Table(int width, params Table.Column[] columns)
{
    private const string Gap = "  ";
    private const int MinShortenedWidth = 16;

    private readonly int[] _widths = Array.ConvertAll(columns, column => column.Title.Length);
    private List<int>? _shown;

    /// <summary>Whether no page has been formatted yet.</summary>
    public bool IsEmpty => _shown is null;

    /// <summary>Returns the columns that a text takes on a terminal, where East Asian letters and emoji take two.</summary>
    public static int Measure(string text) => Ascii.IsValid(text) ? text.Length : GetLetters(text).Sum(MeasureLetter);

    /// <summary>Returns a page of rows with their cells escaped; the first page begins with the titles.</summary>
    public string Format(IEnumerable<string[]> page)
    {
        var rows = page.Select(row => Array.ConvertAll(row, TerminalText.Escape)).ToList();
        var needed = _widths.Select((least, i) => rows.Select(row => Measure(row[i])).Append(least).Max()).ToArray();
        if (_shown is null)
        {
            _shown = ChooseColumns(rows, needed);
            rows.Insert(0, Array.ConvertAll(columns, column => column.Title));
        }

        foreach (var i in _shown)
        {
            var room = Math.Max(MinShortenedWidth, width - Sum(_shown, needed) + needed[i]);
            _widths[i] = columns[i].CanShorten ? Math.Max(_widths[i], Math.Min(needed[i], room)) : needed[i];
        }

        return string.Concat(rows.Select(row => string.Join(Gap, _shown.Select(i => Fit(row[i], i))).TrimEnd() + "\n"));
    }

    private static int Sum(List<int> shown, int[] widths) => shown.Sum(i => widths[i] + Gap.Length) - Gap.Length;

    private static IEnumerable<string> GetLetters(string text)
    {
        for (var letters = StringInfo.GetTextElementEnumerator(text); letters.MoveNext();)
            yield return letters.GetTextElement();
    }

    private static int MeasureLetter(string letter) => letter.EnumerateRunes().First().Value switch
    {
        (>= 0x1100 and <= 0x115F) or (>= 0x2E80 and <= 0xA4CF) or (>= 0xAC00 and <= 0xD7A3) or (>= 0xF900 and <= 0xFAFF) => 2,
        (>= 0xFE30 and <= 0xFE6F) or (>= 0xFF00 and <= 0xFF60) or (>= 0x1F300 and <= 0x1FAFF) or (>= 0x20000 and <= 0x3FFFD) => 2,
        (>= 0x200B and <= 0x200F) or 0xFEFF => 0,
        _ => 1,
    };

    private List<int> ChooseColumns(List<string[]> rows, int[] needed)
    {
        var shown = Enumerable.Range(0, columns.Length)
            .Where(i => !columns[i].IsOptional || rows.Exists(row => row[i].Length > 0)).ToList();
        var least = needed.Select((length, i) => columns[i].CanShorten ? Math.Min(length, 2 * MinShortenedWidth) : length).ToArray();
        while (Sum(shown, least) > width && shown.FindLastIndex(i => columns[i].IsOptional) is >= 0 and var last)
            shown.RemoveAt(last);
        return shown;
    }

    private string Fit(string cell, int column)
    {
        if (Measure(cell) > _widths[column])
        {
            var used = 0;
            cell = string.Concat(GetLetters(cell).TakeWhile(letter => (used += MeasureLetter(letter)) < _widths[column])) + "…";
        }

        var padding = new string(' ', _widths[column] - Measure(cell));
        return columns[column].IsNumber ? padding + cell : cell + padding;
    }

    /// <summary>A column of a table.</summary>
    internal sealed record Column(string Title)
    {
        /// <summary>Whether the cells are aligned on the right.</summary>
        public bool IsNumber { get; init; }

        /// <summary>Whether long cells are cut to fit the screen.</summary>
        public bool CanShorten { get; init; }

        /// <summary>Whether the column is left out when it is empty or the screen is narrow.</summary>
        public bool IsOptional { get; init; }
    }
}
