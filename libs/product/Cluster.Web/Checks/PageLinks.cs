using System.Net;
using System.Text.RegularExpressions;
using Cluster.Web.Routing;

namespace Cluster.Web.Checks;

/// <summary>Finds the links of a page or a style sheet into its own site. They only lead to warnings, so a pattern is enough.</summary>
internal static partial class PageLinks
{
    private const string Origin = "http://site.invalid";

    /// <summary>Returns the line and the normalized path of each link in the file at <paramref name="path"/>.</summary>
    public static IEnumerable<(int Line, string Path)> Find(string path, string text)
    {
        var (page, line, counted, hasBase) = (new Uri(Origin + path), 1, 0, false);
        for (var match = Link().Match(text); match.Success; match = match.NextMatch())
        {
            (line, counted) = (line + text.AsSpan(counted..match.Index).Count('\n'), match.Index);
            var value = WebUtility.HtmlDecode(match.Groups["url"].Value);
            foreach (var link in match.Groups["set"].Success ? value.Split(',').Select(static item => item.Trim().Split(' ')[0]) : [value])
            {
                if (!Uri.TryCreate(page, link, out var url))
                    continue;
                if (match.Groups["base"].Success)
                    (page, hasBase) = (hasBase ? page : url, true);
                else if (url.GetLeftPart(UriPartial.Authority) == Origin && UrlPath.Normalize(url.AbsolutePath) is { } target)
                    yield return (line, target);
            }
        }
    }

    [GeneratedRegex(
        """
        (((?<base><base\s+)href | \b(href|src|poster|(?<set>srcset)))\s*= | \burl\( | @import(?=\s*["']))\s*
        ("(?<url>[^"<>]{1,2048})" | '(?<url>[^'<>]{1,2048})' | (?<url>[^\s"'<>()]{1,2048}))
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Link();
}
