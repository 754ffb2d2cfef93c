using Cluster.Model;

namespace Cluster.Web.Rules;

/// <summary>Reads a rule file as editors and shells save it: in UTF-8 or with a byte order mark, and with any line ending.</summary>
internal static class RuleText
{
    public const string NotUtf8 = "the line has bytes that are not UTF-8. Save the file as UTF-8";

    private const char ByteOrderMark = '\uFEFF';
    private const char EndOfFile = '\u001A';

    /// <summary>Returns the lines that are neither empty nor comments, without the white space around them.</summary>
    public static List<(int Number, string Text)> ReadLines(ReadOnlySpan<byte> content, SiteStyle style, string file, FindingList findings)
    {
        var lines = new List<(int, string)>();
        if (content.Length > RuleLimits.MaxBytes(style))
        {
            findings.AddError(file, 0, $"the file is larger than {RuleLimits.MaxBytes(style) / 1024} KiB. Remove some of its rules");
            return lines;
        }

        var text = TextFileDecoder.DecodeUnchecked(content).TrimEnd(EndOfFile);
        if (style == SiteStyle.Ipfs && content is [0xEF, 0xBB, 0xBF, ..] or [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] or [0, 0, ..])
            findings.AddWarning(file, 0, "other IPFS gateways cannot read this file. Save it as UTF-8 without a byte order mark");

        using var reader = new StringReader(text);
        for (var number = 1; reader.ReadLine() is { } line; number++)
        {
            // Files that were joined with cat have a byte order mark at the start of each part.
            var trimmed = line.TrimStart(ByteOrderMark).Trim();
            if (trimmed is not ("" or ['#', ..]))
                lines.Add((number, trimmed));
        }

        return lines;
    }
}
