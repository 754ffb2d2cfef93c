using System.Text;
using Cluster.Web;
using Cluster.Web.Rules;

namespace Cluster.Fuzzing.WebTargets;

/// <summary>Parses <c>_redirects</c> in both styles, and matches the words of the file as requests.</summary>
public static class RedirectRulesTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        foreach (var style in Enum.GetValues<SiteStyle>())
        {
            var rules = RedirectRules.Parse(input, style);
            RuleChecks.CheckFindings(rules.Findings);
            foreach (var path in RuleChecks.Paths(input))
            {
                var isSafe = rules.Match("example.org", path, "id=" + path) switch
                {
                    RuleMatch.Redirect redirect => RuleChecks.IsPrintable(redirect.Location) && redirect.Location is not ['/', '\\', ..],
                    RuleMatch.Rewrite { Path: { } page } => page.StartsWith('/') && !page.Split('/').Contains(".."),
                    _ => true,
                };
                Check.That(isSafe, "A target leaves the site or does not fit into a header.");
            }
        }
    }
}

/// <summary>Parses <c>_headers</c>, and matches the words of the file as requests.</summary>
public static class HeaderRulesTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        var rules = HeaderRules.Parse(input);
        RuleChecks.CheckFindings(rules.Findings);
        foreach (var path in RuleChecks.Paths(input))
        {
            var changes = rules.Match("example.org", path, "/index.html");
            Check.That(changes.All(static change => RuleChecks.IsPrintable(change.Name + change.Value)), "A header is not printable.");
            var names = changes.DistinctBy(static c => c.Name, StringComparer.OrdinalIgnoreCase).Count();
            Check.That(names == changes.Count, "A name repeats.");
        }
    }
}

internal static class RuleChecks
{
    public static string[] Paths(ReadOnlySpan<byte> input) =>
        [.. Encoding.UTF8.GetString(input).Split(' ', '\n').Take(32).Select(static word => word.StartsWith('/') ? word : "/" + word)];

    public static bool IsPrintable(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    public static void CheckFindings(FindingList findings) => Check.That(
        findings.Kept.All(static finding => finding.Text.Length < 400 && !finding.Text.Any(char.IsControl)),
        "A finding quotes too much of the file, or a control character.");
}
