using Cluster.Web.Routing;
using Cluster.Web.Rules;

namespace Cluster.Web.Checks;

/// <summary>Warns of rules in <c>_redirects</c> whose target does not exist, or that send a reader round in a circle.</summary>
/// <param name="front">The request for the front page, from which the other requests are derived.</param>
/// <param name="content">The site, with its parsed rules.</param>
/// <param name="findings">Receives the warnings.</param>
internal sealed class TargetCheck(RouteRequest front, CheckedContent content, FindingList findings)
{
    /// <summary>Browsers give up after this many redirects.</summary>
    private const int MaxRedirects = 20;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (var rule in content.Redirects.Rules.Where(static rule => rule.To.Host is null).TakeWhile(_ => !content.IsFull))
        {
            if (await FindProblemAsync(rule, cancellationToken) is { } problem)
                findings.AddWarning(RedirectRules.FileName, rule.Line, problem);
        }
    }

    private async Task<string?> FindProblemAsync(RedirectRule rule, CancellationToken cancellationToken)
    {
        var request = front with { Host = rule.From.Host ?? "" };
        var from = rule.From.Example.Length > 0 ? rule.From.Example : "/";
        var isPlain = rule.From.Placeholders.Count + rule.Parameters.Count == 0;
        if (rule.IsRedirect && ((isPlain && rule.To.ToLocation([], []) == UrlText.EscapePath(from))
            || await IsEndlessAsync(request, UrlPath.FromText(from), cancellationToken)))
        {
            return $"{Finding.Quote(from)} redirects to itself";
        }

        if (rule.To.HasPlaceholders)
            return null;

        // A browser decodes the location of a redirect in both styles.
        if (rule.To.ToPath([], rule.IsRedirect ? SiteStyle.Web : front.Style) is not { } target || UrlPath.FromText(target) is not { } path)
            return "the target lies outside the site";
        request = request with { Path = path };
        var route = await content.RouteAsync(
            known => rule.IsRedirect ? SiteRouter.FindPage(request, known) : SiteRouter.FindTarget(request, known), cancellationToken);
        var isMissing = route is ErrorRoute { Status: 404 } or FileRoute { Status: 404 };
        return isMissing ? $"the target {Finding.Quote(target)} does not exist" : null;
    }

    private async Task<bool> IsEndlessAsync(RouteRequest request, string? path, CancellationToken cancellationToken)
    {
        for (var redirects = 0; path is not null; redirects++)
        {
            if (redirects > MaxRedirects)
                return true;
            request = request with { Path = path };
            var route = await content.RouteAsync(known => SiteRouter.FindPage(request, known), cancellationToken);
            if (route is not RedirectRoute { Location: ['/', ..] and not ['/', '/', ..] and var location })
                return false;

            // A target that repeats its placeholders grows with each round.
            if (location.Length > RuleLimits.MaxHeaderLength)
                return true;
            var (next, query) = UrlText.Cut(UrlText.Cut(location, '#').Before, '?');
            (path, request) = (UrlPath.Normalize(next), request with { Query = query ?? "" });
        }

        return false;
    }
}
