namespace Cluster.Web.Routing;

/// <summary>
/// Decides what answers a request. It uses only blocks that hashed directories link to from the root, and checks each against the denials.
/// It does no I/O: for a <see cref="NodeNeeded"/> or <see cref="RulesNeeded"/>, the caller reads that content and calls again.
/// </summary>
public static class SiteRouter
{
    /// <summary>The most blocks that one request may lead through.</summary>
    public const int MaxBlocks = 256;

    /// <summary>The most symbolic links that one name may lead through.</summary>
    public const int MaxSymbolicLinks = 8;

    /// <summary>The name of the page that stands for its directory.</summary>
    public const string IndexName = "index.html";

    /// <summary>The longest target of a symbolic link, as on Linux.</summary>
    internal const int MaxLinkBytes = 4096;

    /// <summary>Returns the answer for a reader of pages.</summary>
    public static Route FindPage(RouteRequest request, IKnownContent known)
    {
        var walk = new PathWalk(request.Root, known);
        return Finish(walk, request.Style == SiteStyle.Web ? WebStyle.FindPage(request, walk) : IpfsStyle.FindPage(request, walk));
    }

    /// <summary>Returns the entry that a path names, for blocks and archives. No index page, rule or symbolic link applies.</summary>
    public static Route FindEntry(RouteRequest request, IKnownContent known)
    {
        var walk = new PathWalk(request.Root, known);
        return Finish(walk, IpfsStyle.FindEntry(request.Path, walk) ?? request.CreateNotFound());
    }

    /// <summary>
    /// Returns the file that a rewrite to the request's path sends, as a <see cref="FileRoute"/>, or else an <see cref="ErrorRoute"/>. No
    /// rule and no error page applies.
    /// </summary>
    public static Route FindTarget(RouteRequest request, IKnownContent known)
    {
        var walk = new PathWalk(request.Root, known);
        var file = request.Style == SiteStyle.Web ? WebStyle.FindTarget(request.Path, walk) : IpfsStyle.FindTarget(request.Path, walk);
        return Finish(walk, file as Route ?? request.CreateNotFound());
    }

    private static Route Finish(PathWalk walk, Route route)
    {
        route = walk.Stop ?? route;
        route.Blocks = walk.Blocks;
        return route;
    }
}
