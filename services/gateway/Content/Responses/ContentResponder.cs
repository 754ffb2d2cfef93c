using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Content.Links;
using Cluster.Gateway.Content.Reading;
using Cluster.Web;
using Cluster.Web.Routing;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Answers a request below an admitted root: it routes it, checks it for takedowns, and sends the result. Thread-safe.</summary>
internal sealed class ContentResponder
{
    private readonly Takedowns _takedowns;
    private readonly RouteResolver _routes;
    private readonly FileResponder _files;
    private readonly ListingResponder _listings;
    private readonly BlockResponder _blocks;
    private readonly ArchiveResponder _archives;
    private readonly KuboAnswers _kubo;
    private readonly EarlierAssets _earlier;

    public ContentResponder(HolderFinder holders, HolderClient client, ContentCache cache, TimeProvider timeProvider, ILogger logger)
    {
        var denylist = new KuboDenylist(holders, client, cache, timeProvider);
        _takedowns = new(holders, denylist);
        var reader = new BlockReader(holders, client, denylist, cache);
        var walks = new DagWalks(holders, client, reader, timeProvider, logger);
        var relay = new ContentRelay(holders, client, walks, timeProvider);
        var bodies = new FileBodies(cache, walks, timeProvider);
        _routes = new(holders, reader, new(holders, denylist, cache, timeProvider, logger), bodies, denylist, cache, timeProvider);
        _files = new(new(client, bodies, cache, timeProvider), bodies, relay);
        _listings = new(walks, _routes, _takedowns);
        _blocks = new(reader, relay, timeProvider);
        _archives = new(holders, client, reader, walks, _takedowns, timeProvider);
        _kubo = new(client, reader, relay, _takedowns, timeProvider);
        _earlier = new(holders, _routes, _takedowns);
        Links = new(_routes, _takedowns);
    }

    public LinkResolver Links { get; }

    public static void Redirect(Download download, int status, string location)
    {
        var headers = download.Context.ResponseHeaders;
        download.Context.SendEmpty(status, json: false);
        headers.Location = location;
        if (!download.Request.IsImmutable)
            headers.CacheControl = ContentHeaders.GetCaching(download.Request);
        if (download.Style == SiteStyle.Ipfs)
            headers.Vary = "Accept";
    }

    /// <exception cref="ContentException">The answer is an error, or its body cannot be finished.</exception>
    public async ValueTask SendAsync(Download download, ResponseFormat format)
    {
        var request = download.Request;
        var isPage = format == ResponseFormat.Page;
        if (!isPage)
            download.BeginReading();
        var routed = new RouteRequest(download.Root, request.Path, download.Style)
        {
            Prefix = request.LinkPrefix,
            Host = request.Origin?.Name ?? "",
            Query = download.Context.Target.Query,
            AppliesRules = request.Origin is not null,
            ListsFiles = request.Link is { ListsFiles: true },
        };
        var route = await _routes.ResolveAsync(download, routed, isPage);
        await RequireAllowedAsync(download, route, format, isBelowRoot: true);
        if (EarlierAssets.IsMissing(download, route) && await _earlier.FindAsync(download, routed) is var (version, asset))
        {
            download = version;
            route = asset;
        }

        var outerRoots = "";
        if (route is ForeignRoute { Rest.Length: > 0 } foreign)
        {
            var cids = await _kubo.ResolveAsync(download, foreign);
            var above = foreign.Entry.Parent is { } parent ? ContentHeaders.FormatRoots(parent) + "," : "";
            outerRoots = above + string.Concat(cids.SkipLast(1).Select(static cid => $"{cid},"));

            // Only Kubo knows whether the path ends inside a block of another codec.
            if (format is ResponseFormat.Page or ResponseFormat.Codec && cids[^1].Codec is not (Multicodec.Raw or Multicodec.DagPb))
            {
                await _kubo.RenderAsync(download, foreign.Entry.Cid, foreign.Rest, outerRoots + cids[^1]);
                return;
            }

            var path = request.Path.TrimEnd('/');
            routed = routed with { Root = cids[^1], Path = request.Path[path.Length..], Prefix = request.LinkPrefix + path };
            route = await _routes.ResolveAsync(download, routed, isPage);
            await RequireAllowedAsync(download, route, format, isBelowRoot: false);
        }

        await SendAsync(download, route, format, outerRoots);
    }

    private ValueTask RequireAllowedAsync(Download download, Route route, ResponseFormat format, bool isBelowRoot)
    {
        // A single block is read by its CID in any case, so Kubo need not be asked for it twice.
        var isReadLater = route is EntryRoute && format == ResponseFormat.Raw && route.Blocks.Count == 1 && isBelowRoot
            && !download.Location.HasUntrustedHolders;
        var (path, otherPath) = !isBelowRoot ? ("", "") : route switch
        {
            FileRoute file => (file.File.Path, file.IsIndex ? file.File.Parent!.Path : ""),
            ListingRoute listing => (listing.Directory.Path, ""),
            EntryRoute entry => (entry.Entry.Path, ""),
            ForeignRoute foreign => (foreign.Entry.Path, ""),
            _ => ("", ""),
        };
        return isReadLater || route is ErrorRoute { Status: 410 }
            ? ValueTask.CompletedTask
            : _takedowns.RequireAllowedAsync(download, route.Blocks, path, otherPath);
    }

    private ValueTask SendAsync(Download download, Route route, ResponseFormat format, string outerRoots)
    {
        switch (route)
        {
            case FileRoute file:
                return _files.SendAsync(download, file, outerRoots);
            case ListingRoute { Directory: var directory }:
                return new(_listings.SendAsync(download, directory, outerRoots + ContentHeaders.FormatRoots(directory)));
            case RedirectRoute redirect:
                Redirect(download, redirect.Status, redirect.Location);
                ContentHeaders.Apply(download.Context.ResponseHeaders, route.Headers);
                ContentHeaders.HideVersion(download);
                return ValueTask.CompletedTask;
            case ForeignRoute { Entry.Cid: { Codec: Multicodec.DagPb } cid }:
                throw new ContentException(500, $"{cid} is neither a file nor a directory: request it with ?format=raw");
            case ForeignRoute { Entry: var entry }:
                return new(_kubo.RenderAsync(download, entry.Cid, "", outerRoots + ContentHeaders.FormatRoots(entry)));
            case EntryRoute { Entry: var entry }:
                var roots = outerRoots + ContentHeaders.FormatRoots(entry);
                return new(format switch
                {
                    ResponseFormat.Raw => _blocks.SendAsync(download, entry.Cid, roots),
                    ResponseFormat.Tar => _archives.SendTarAsync(download, entry.Cid, roots),
                    ResponseFormat.Zip => _archives.SendZipAsync(download, entry.Cid, roots),
                    ResponseFormat.Car => _archives.SendCarAsync(download, route, roots),
                    _ => _kubo.RenderAsync(download, entry.Cid, "", roots),
                });
            case ErrorRoute { Status: 404 } when format == ResponseFormat.Car && download.HasHolders:
                return new(_archives.SendCarAsync(download, route, download.Root.ToString()));
            default:
                throw new ContentException(((ErrorRoute)route).Status, ((ErrorRoute)route).Message);
        }
    }
}
