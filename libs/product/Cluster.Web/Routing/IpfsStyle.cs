using Cluster.Web.Rules;

namespace Cluster.Web.Routing;

/// <summary>Routes as the IPFS gateway specifications say: index pages, listings, and rules for the paths that do not exist.</summary>
internal static class IpfsStyle
{
    public static Route FindPage(RouteRequest request, PathWalk walk)
    {
        var found = FindEntry(request.Path, walk);
        if (found is not EntryRoute { Entry: var named })
            return found ?? ReplaceMissing(request, walk);
        return walk.Load(named) switch
        {
            null => request.CreateNotFound(),
            { Node: null } entry => new ForeignRoute(entry, ""),
            { Node.IsDirectory: true } when !request.Path.EndsWith('/') => request.RedirectTo(request.Path + "/"),
            { Node.IsDirectory: true } directory when request.ListsFiles => new ListingRoute(directory),
            { Node.IsDirectory: true } directory => FindFile(directory, walk) as Route ?? new ListingRoute(directory),
            var entry => FindFile(entry, walk) as Route ?? new ErrorRoute(500, $"{entry.Cid} is neither a file nor a directory"),
        };
    }

    /// <summary>Returns an <see cref="EntryRoute"/> or a <see cref="ForeignRoute"/>; null if the path does not exist.</summary>
    public static Route? FindEntry(string path, PathWalk walk)
    {
        var names = PathWalk.Split(path);
        var entry = walk.UnreadRoot;
        for (var index = 0; index < names.Length && entry is not null; index++)
        {
            entry = walk.Load(entry);
            if (entry is { Node: null })
                return new ForeignRoute(entry, "/" + string.Join('/', names[index..]));
            entry = walk.FindChild(entry, names[index]);
        }

        return entry is not null && walk.Admit(entry.Cid) ? new EntryRoute(entry) : null;
    }

    public static FileRoute? FindTarget(string path, PathWalk walk) =>
        FindEntry(path, walk) is EntryRoute found && walk.Load(found.Entry) is { } entry ? FindFile(entry, walk) : null;

    /// <summary>Returns an entry that is a file or a symbolic link, or the index page of a directory.</summary>
    private static FileRoute? FindFile(SiteEntry entry, PathWalk walk)
    {
        var isIndex = entry.Node is { IsDirectory: true };
        var file = isIndex ? walk.Load(walk.FindChild(entry, SiteRouter.IndexName)) : entry;
        return file is { Node: { IsFile: true } or { IsSymbolicLink: true } } ? new(200, file, isIndex) : null;
    }

    private static Route ReplaceMissing(RouteRequest request, PathWalk walk)
    {
        var route = request.AppliesRules ? ApplyRules(request, walk) : request.CreateNotFound();
        route.LacksFile = route is FileRoute { Status: 200 or 404 } or ErrorRoute { Status: 404 };
        return route;
    }

    private static Route ApplyRules(RouteRequest request, PathWalk walk)
    {
        var rules = walk.ReadRedirects(SiteStyle.Ipfs);
        if (rules.Findings.HasErrors)
            return new ErrorRoute(500, $"could not parse _redirects: {rules.Findings.Kept[0]}");
        return rules.Match(request.Host, UrlPath.ToText(request.Path), request.Query) switch
        {
            RuleMatch.Redirect redirect => new RedirectRoute(redirect.Status, redirect.Location),
            RuleMatch.Rewrite { Path: null } => new ErrorRoute(404, "this path leads out of the pinned content"),
            RuleMatch.Rewrite { Path: { } target } rewrite
                when UrlPath.FromText(target) is { } path && FindTarget(path, walk) is { } page => page with { Status = rewrite.Status },
            RuleMatch.Rewrite { Status: not 200 } rewrite => ErrorRoute.FromRule(rewrite.Status),
            _ => request.CreateNotFound(),
        };
    }
}
