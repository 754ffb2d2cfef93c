using Cluster.Web.Routing;
using Cluster.Web.Rules;

namespace Cluster.Web.Checks;

/// <summary>
/// Warns of a rule for <c>/index.html</c> that does not reach <c>/</c>, and likewise in other directories. Rules match the requested path,
/// and readers ask for the directory.
/// </summary>
internal sealed class IndexRuleCheck(RouteRequest front, CheckedContent content, HeaderRules headers, FindingList findings)
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (var (line, pattern) in headers.Patterns)
        {
            var host = pattern.Host ?? "";
            if (await FindMissedDirectoryAsync(pattern, cancellationToken) is { } directory
                && headers.Match(host, directory + SiteRouter.IndexName).Except(headers.Match(host, directory)).Any())
            {
                Warn(HeaderRules.FileName, line, directory);
            }
        }

        // A redirect from the page to its directory is meant for the long spelling alone.
        foreach (var rule in content.Redirects.Rules.Where(static rule => rule.From.Placeholders.Count + rule.Parameters.Count == 0))
        {
            if (await FindMissedDirectoryAsync(rule.From, cancellationToken) is { } directory
                && rule.To.ToPath([], SiteStyle.Web)?.TrimEnd('/') != directory.TrimEnd('/'))
            {
                Warn(RedirectRules.FileName, rule.Line, directory);
            }
        }
    }

    /// <summary>Returns the directory that is answered with an index page which the pattern matches; null if it matches both.</summary>
    private async Task<string?> FindMissedDirectoryAsync(PathPattern pattern, CancellationToken cancellationToken)
    {
        var (host, directory) = (pattern.Host ?? "", pattern.Example[..(pattern.Example.LastIndexOf('/') + 1)]);
        var page = directory + SiteRouter.IndexName;
        if (!pattern.Example.EndsWith(".html", StringComparison.Ordinal) || !pattern.Matches(host, page)
            || pattern.Matches(host, directory) || content.IsFull || UrlPath.FromText(directory) is not { } path)
        {
            return null;
        }

        var request = front with { Host = host, Path = path };
        var route = await content.RouteAsync(known => SiteRouter.FindPage(request, known), cancellationToken);
        return route is FileRoute { Status: 200 } sent && UrlPath.ToText(sent.File.Path) == page ? directory : null;
    }

    private void Warn(string file, int line, string directory)
    {
        var shown = Finding.Quote(directory);
        findings.AddWarning(file, line, $"the rule for {shown}{SiteRouter.IndexName} does not apply to {shown}. Repeat it for that path");
    }
}
