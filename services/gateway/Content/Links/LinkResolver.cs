using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Reading;
using Cluster.Web;
using Cluster.Web.Routing;
using Ipld;

namespace Cluster.Gateway.Content.Links;

/// <summary>
/// Makes the entry that a link shares the root of its request. No later step knows the directories above that entry, so no listing, archive
/// or error can reveal them. Thread-safe.
/// </summary>
internal sealed class LinkResolver(RouteResolver routes, Takedowns takedowns)
{
    /// <summary>Turns a request below the pin of a link into one below the shared entry.</summary>
    /// <exception cref="ContentException">The pin is gone, or the way to the entry is taken down or cannot be read.</exception>
    public async ValueTask<Download> EnterAsync(Download pin, VerifiedLink link)
    {
        if (pin.Location.Verdict is not (ServingVerdict.Pinned or ServingVerdict.Sharded))
            throw pin.Location.Verdict == ServingVerdict.Denied ? ContentException.CreateDenied() : ReaderGate.CreateInvalidLink();
        var (root, path) = (pin.Root, pin.Request.Path);
        var way = link.Path.Length == 0 ? null : await routes.ResolveAsync(pin, new(root, link.Path, SiteStyle.Ipfs), isPage: false);
        root = way switch
        {
            null => root,
            EntryRoute found => found.Entry.Cid,
            ErrorRoute { Status: 410 } => throw ContentException.CreateDenied(),
            _ => throw new ContentException(404, "this link names no file or directory"),
        };
        if (path == link.FilePath && await IsFileAsync(pin, root))
            path = "";

        // Kubo's denylist may name the file by its path from the pin.
        if (way is not null)
            await takedowns.RequireAllowedAsync(pin, way.Blocks, link.Path, path is "" or "/" ? "" : link.Path + path.TrimEnd('/'));
        return new(pin.Context, pin.Request with { Cid = root, Path = path }, pin.Location);
    }

    private async ValueTask<bool> IsFileAsync(Download pin, Cid entry) => entry.Codec == Multicodec.Raw
        || await routes.ResolveAsync(pin, new(entry, "", SiteStyle.Ipfs), isPage: true) is FileRoute;
}
