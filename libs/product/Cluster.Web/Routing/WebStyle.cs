using Cluster.Web.Rules;

namespace Cluster.Web.Routing;

/// <summary>Routes as static hosts do: clean URLs, Netlify's rules, <c>404.html</c>, symbolic links, and no listings.</summary>
internal static class WebStyle
{
    private const string Extension = ".html";
    private const string ErrorPageName = "404.html";

    public static Route FindPage(RouteRequest request, PathWalk walk)
    {
        var redirects = request.AppliesRules ? walk.ReadRedirects(SiteStyle.Web) : RedirectRules.None;
        var headers = request.AppliesRules ? walk.ReadHeaders() : HeaderRules.None;
        var text = UrlPath.ToText(request.Path);
        var (file, properPath, directory) = FindFile(request.Path, walk);
        var match = file is null || redirects.HasForcedRules ? redirects.Match(request.Host, text, request.Query) : null;
        var isDirect = file is not null && match is not { IsForced: true };
        var route = (isDirect ? null : match) switch
        {
            RuleMatch.Redirect redirect => new RedirectRoute(redirect.Status, redirect.Location),
            RuleMatch.Rewrite { Path: { } target } rewrite
                when UrlPath.FromText(target) is { } path && FindTarget(path, walk) is { } page => page with { Status = rewrite.Status },
            RuleMatch.Rewrite { Status: not (200 or 404) } rewrite => ErrorRoute.FromRule(rewrite.Status),
            null when file is not null => properPath is null ? file : request.RedirectTo(properPath),
            _ => FindErrorPage(directory, walk) as Route ?? request.CreateNotFound(),
        };
        route.LacksFile = file is null && match is null or { IsForced: false, Status: 200 or 404 };
        if (headers != HeaderRules.None)
        {
            var sent = !isDirect && route is FileRoute other ? UrlPath.ToText(other.File.Path) : null;
            route.Headers = headers.Match(request.Host, text, sent);
        }

        return route;
    }

    public static FileRoute? FindTarget(string path, PathWalk walk) => FindFile(path, walk).File;

    /// <summary>Returns the file that answers a path.</summary>
    /// <returns>The file, its path if that differs by the final slash, and the deepest directory on the way.</returns>
    private static (FileRoute? File, string? ProperPath, SiteEntry? Directory) FindFile(string path, PathWalk walk)
    {
        var names = PathWalk.Split(path);
        var directory = walk.Root;
        if (names.Length == 0)
            return (AsFile(directory) ?? FindIndex(directory, walk), null, directory);
        foreach (var name in names.AsSpan(..^1))
        {
            if (walk.Follow(directory, name) is not { Node.IsDirectory: true } inner)
                return (null, null, directory);
            directory = inner;
        }

        var entry = walk.Follow(directory, names[^1]);
        var hasSlash = path.EndsWith('/');
        if ((hasSlash ? FindIndex(entry, walk) : AsFile(entry)) is { } exact)
            return (exact, null, directory);
        if (AsFile(walk.Follow(directory, names[^1] + Extension)) is { } page)
            return (page, hasSlash ? path[..^1] : null, directory);
        var index = hasSlash ? null : FindIndex(entry, walk);
        return (index, path + "/", hasSlash && entry is { Node.IsDirectory: true } ? entry : directory);
    }

    private static FileRoute? FindIndex(SiteEntry? directory, PathWalk walk) =>
        AsFile(walk.Follow(directory, SiteRouter.IndexName)) is { } file ? file with { IsIndex = true } : null;

    private static FileRoute? FindErrorPage(SiteEntry? directory, PathWalk walk)
    {
        for (; directory is not null; directory = directory.Parent)
        {
            if (AsFile(walk.Follow(directory, ErrorPageName)) is { } page)
                return page with { Status = 404 };
        }

        return null;
    }

    /// <summary>Returns an entry if it is a file for readers. The rule files are not, because they may name hidden pages.</summary>
    private static FileRoute? AsFile(SiteEntry? entry) =>
        entry is { Node.IsFile: true } and not { Parent.Parent: null, Name: RedirectRules.FileName or HeaderRules.FileName }
            ? new(200, entry, IsIndex: false)
            : null;
}
