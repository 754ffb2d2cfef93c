using System.Text.RegularExpressions;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>Compares what a terminal shows with the output on a page.</summary>
internal static partial class Screen
{
    private const string Anything = "...";

    /// <summary>Returns the text without colours and without spaces at the ends of lines.</summary>
    public static string Render(string output) => string.Concat(output.TrimEnd().Split('\n')
        .Select(static line => Escape().Replace(line, "").TrimEnd() + "\n")).TrimStart('\n');

    /// <summary>Whether each shown line has an actual one, and the reverse. The order is free, because lists follow random IDs.</summary>
    public static bool Matches(string shown, string actual)
    {
        var expected = Normalize(shown);
        var remaining = Normalize(actual);
        var allowsMore = expected.RemoveAll(static line => line == Anything) > 0;

        // An exact line must not lose its only match to a line with a wildcard.
        foreach (var line in expected.OrderBy(static line => line.Contains(Anything)))
        {
            var pattern = new Regex($"^{Regex.Escape(line).Replace(Regex.Escape(Anything), ".*")}$");
            var index = remaining.FindIndex(pattern.IsMatch);
            if (index < 0)
                return false;
            remaining.RemoveAt(index);
        }

        return allowsMore || remaining.Count == 0;
    }

    private static List<string> Normalize(string text) => text.Split('\n')
        .Select(static line => Spaces().Replace(Varying().Replace(line, "#"), " ").Trim())
        .Where(static line => line.Length > 0)
        .ToList();

    [GeneratedRegex(@"\e(\[[0-9;?]*[A-Za-z]|[=>])")]
    private static partial Regex Escape();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();

    // The IDs of peers and keys, times and ages, and the rounded sizes of disks.
    [GeneratedRegex(@"12D3Koo\w+|\b[0-9a-f]{16}\b|\d{4}-\d\d-\d\d[T ][\d:.]+Z?|\b\d+[sm] ago\b|\b[\d.]+ [kMGT]B\b")]
    private static partial Regex Varying();
}
