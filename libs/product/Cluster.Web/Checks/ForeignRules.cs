using System.Text.RegularExpressions;

namespace Cluster.Web.Checks;

/// <summary>Recognizes redirects and headers in the configuration files of other hosts, which the gateway does not read.</summary>
public static partial class ForeignRules
{
    /// <summary>The bytes at the start of a file that are searched.</summary>
    public const int MaxBytes = 256 << 10;

    public const string Warning = "its rules have no effect here. Move them into the files _redirects and _headers of the site";

    public static IReadOnlyList<string> FileNames { get; } = ["netlify.toml", "vercel.json"];

    /// <summary>Returns whether such a file has rules. Many have only the settings of a build.</summary>
    public static bool HasRules(byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content));
        return RuleList().IsMatch(reader.ReadToEnd().ReplaceLineEndings("\n"));
    }

    [GeneratedRegex(
        """
        ^[ \t]* (\[\[[ \t]*(redirects|headers)[ \t]*\]\] | (redirects|headers)[ \t]*=[ \t]*\[\s*\{)
        | "(redirects|rewrites|headers|routes)"\s*:\s*\[\s*\{
        """,
        RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex RuleList();
}
