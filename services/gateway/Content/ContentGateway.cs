using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Content.Links;
using Cluster.Gateway.Content.Responses;
using Cluster.Gateway.Http;
using Cluster.Model.Configuration;
using Cluster.Web;
using Cluster.Web.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content;

/// <summary>The requests of the content gateway: it names the root of each, admits it, and has it answered. Thread-safe.</summary>
internal sealed class ContentGateway : IDisposable
{
    private readonly ContentApiSection _section;
    private readonly ServedContent _serve;
    private readonly HolderFinder _holders;
    private readonly HolderConnections _connections;
    private readonly ContentCache _cache;
    private readonly ContentResponder _responder;
    private readonly ILogger _logger;

    public ContentGateway(ContentApiSection section, ServedContent serve, HolderFinder holders, TimeProvider timeProvider, ILogger logger)
    {
        _section = section;
        _serve = serve;
        _holders = holders;
        _logger = logger;
        _connections = new(holders.Tunnels, section.PeerGateways, timeProvider, logger);
        _cache = new(section.CacheBytes, timeProvider);
        _responder = new(holders, new(holders, _connections, timeProvider), _cache, timeProvider, logger);
    }

    public required ReaderGate Readers { get; init; }

    /// <summary>Tells whether pins are served only for keys and signed links. That can change with the keys of the cluster.</summary>
    public required Func<CancellationToken, ValueTask<bool>> NeedsKey { get; init; }

    /// <summary>Handles <c>/routing/v1/</c> and requests for the IPNS record of a name, if blocks are served.</summary>
    public RequestHandler? Routing { get; init; }

    public async ValueTask HandleAsync(RequestContext context)
    {
        ContentHeaders.AllowAllOrigins(context);
        Download? download = null;
        try
        {
            if (await FindRequestAsync(context) is { } request)
            {
                download = new(context, request, await LocateAsync(context, request));
                if (request.Link is { } link)
                    download = await _responder.Links.EnterAsync(download, link);
                await ServeAsync(download);
            }
        }
        catch (Exception error) when (!context.Aborted.IsCancellationRequested && context.Errors.Map(error) is { } known)
        {
            await FailAsync(context, download, known.Status, known.Message);
        }
        finally
        {
            ContentMetrics.Record(context.Status, context.BytesWritten, download);
        }
    }

    public void Dispose()
    {
        _connections.Dispose();
        _cache.Dispose();
    }

    private async ValueTask FailAsync(RequestContext context, Download? download, int status, string message)
    {
        // Only a reset tells a reader that a body which has begun is incomplete.
        if (context.HasStarted || context.BytesWritten > 0)
        {
            if (download is not null)
                ContentLog.ResponseReset(_logger, download.Root, context.BytesWritten, message);
            context.Abort();
            return;
        }

        if (download is not null)
        {
            // The headers may describe the content that could not be sent.
            context.ResponseHeaders.Clear();
            ContentHeaders.AllowAllOrigins(context);
            ContentHeaders.Describe(download);
        }

        // These errors may name the pin or another directory above the entry that a link shares.
        if (status is 500 or 503 && download?.Request.Link is { Path.Length: > 0 })
            message = "the content of this link cannot be read at the moment: try again later, or tell its sender";

        // A client that sends this header probes for content, and takes only this status for "not here".
        var isProbe = status == 404 && context.RequestHeaders.CacheControl == "only-if-cached";
        await context.Errors.SendAsync(context, isProbe ? 412 : status, message);
    }

    private static void Redirect(RequestContext context, int status, string location)
    {
        context.SendEmpty(status, json: false);
        context.ResponseHeaders.Location = location;

        // The location depends on headers that a shared cache does not tell apart.
        context.ResponseHeaders.CacheControl = "private";
        context.ResponseHeaders.Vary = "Accept";
    }

    private static ContentException CreateRefusal(ContentRequest request, ServingVerdict verdict) => verdict switch
    {
        ServingVerdict.Denied => ContentException.CreateDenied(),
        ServingVerdict.Unpublished => new(503, "this site has no live version"),
        ServingVerdict.Direct => new(501, $"only the root block of {request.Name} is pinned. Request it with ?format=raw."),
        _ when request.IsSite => new(404, $"no site of this cluster has the name {request.Name}"),
        _ => new(404, $"{request.Name} is not pinned in this cluster. For a file in a pinned directory, use /ipfs/DIRECTORY/path."),
    };

    /// <summary>Returns the request for content; null if it has been answered, because it is for something else or is redirected.</summary>
    private async ValueTask<ContentRequest?> FindRequestAsync(RequestContext context)
    {
        if (context.Method == "OPTIONS")
        {
            if (await NeedsKey(context.Aborted))
                context.ResponseHeaders.Append("Access-Control-Allow-Headers", "Authorization");
            context.SendEmpty(200, json: false);
            return null;
        }

        if (context.Method is not ("GET" or "HEAD"))
        {
            // The specification of routing has its own statuses for this.
            if (await IsRoutingAsync(context))
            {
                await Routing!(context);
                return null;
            }

            context.ResponseHeaders.Allow = "GET, HEAD, OPTIONS";
            throw new ContentException(405, "this gateway is read-only: use GET or HEAD");
        }

        var path = ContentRequest.NormalizePath(context.Target.RawPath);
        var query = context.Target.Query;
        var host = ContentHost.Parse(context.RequestHeaders.Host.ToString(), _section.Domain);
        if (host.Kind == HostKind.Ipns && DnsLabels.FindCanonicalKey(host.Label) is { } key)
            Redirect(context, 301, $"{GetScheme(context)}://{key}.ipns.{_section.Domain}{host.Port}{path}{UrlPath.FormatQuery(query)}");
        else if (host.Kind is HostKind.Ipfs or HostKind.Ipns || await IsSiteAsync(host, context.Aborted))
            return await ProtectAsync(context, ContentRequest.FromHost(host, path));
        else if (path.StartsWith(ReaderGate.LinksPath, StringComparison.Ordinal))
            return await Readers.AdmitLinkAsync(context, path);
        else if (ContentRedirects.RemoveDoubledPrefix(path) is { } single)
            Redirect(context, 301, single + UrlPath.FormatQuery(query));
        else if (ContentRequest.FromPath(path) is { } request)
            return await AdmitPathAsync(context, host, request = await ProtectAsync(context, request)) ? request : null;
        else
            await RouteOwnPathAsync(context, path);
        return null;
    }

    private async ValueTask<ContentRequest> ProtectAsync(RequestContext context, ContentRequest request) =>
        !request.IsSite && await NeedsKey(context.Aborted) ? request with { IsPrivate = true } : request;

    /// <summary>Returns what a request may get. Content beyond the pins belongs to no user, so no key opens it.</summary>
    private ServedContent GetServe(ContentRequest request) =>
        request.IsPrivate && _serve > ServedContent.Pins ? ServedContent.Pins : _serve;

    private async ValueTask<bool> OffersRoutingAsync(RequestContext context) =>
        _serve >= ServedContent.Blocks && Routing is not null && !await NeedsKey(context.Aborted);

    /// <summary>Returns whether a link by path is served as content. Otherwise it has been answered.</summary>
    private async ValueTask<bool> AdmitPathAsync(RequestContext context, ContentHost host, ContentRequest request)
    {
        var format = ResponseFormats.Read(context).Format;
        var query = context.Target.Query;

        // No browser renders these formats, so they need no origin of their own. Clients do not take a key along to another host.
        var isTrustless = format is ResponseFormat.Raw or ResponseFormat.Car or ResponseFormat.IpnsRecord;
        if (!isTrustless && !request.IsPrivate && FindDomain(context, host) is { } domain)
            Redirect(context, 301, ContentRedirects.ToSubdomain(request, GetScheme(context), domain, query));
        else if (request.IsSite && format == ResponseFormat.IpnsRecord && _serve >= ServedContent.Blocks && Routing is not null)
            await Routing(context);
        else if (request.IsSite && DnsLabels.FindCanonicalKey(request.Name) is { } key)
            Redirect(context, 302, $"/ipns/{key}{request.Path}{UrlPath.FormatQuery(query)}");
        else if (request.Path.Length == 0 && context.RequestHeaders["Service-Worker"] == "script")
            throw new ContentException(400, "a service worker at this path would control all other links: give it a path below the root");
        else
            return true;
        return false;
    }

    private async ValueTask RouteOwnPathAsync(RequestContext context, string path)
    {
        switch (path)
        {
            case "/health":
                await _holders.LocateAsync(new(), context.Aborted);
                context.SendEmpty(204, json: false);
                context.ResponseHeaders.CacheControl = "no-store";
                break;
            case "/hosts":
                if (!await IsSiteAsync(ContentHost.Parse(context.Query.Get("domain"), _section.Domain), context.Aborted))
                    throw new ContentException(404, "no site of this cluster has this host");
                context.SendEmpty(200, json: false);
                context.ResponseHeaders.CacheControl = "no-store";
                break;
            case "/ipfs/" or "/ipns/" when context.Query.Has("uri"):
                Redirect(context, 301, ContentRedirects.FromUri(context.Query.Get("uri")));
                break;
            case var _ when path.StartsWith("/routing/v1/", StringComparison.Ordinal) && await OffersRoutingAsync(context):
                await Routing!(context);
                break;
            case var _ when path.StartsWith("/routing/v1/", StringComparison.Ordinal):
                throw new ContentException(404, "this gateway does no routing: its operator must set api.content.serve to blocks");
            default:
                throw new ContentException(404, "no site has this host, and the path begins with neither /ipfs/CID nor /ipns/NAME");
        }
    }

    /// <summary>Returns whether a request is one for routing. Under the host of a site or a CID, every path belongs to that.</summary>
    private async ValueTask<bool> IsRoutingAsync(RequestContext context) =>
        context.Path.StartsWith("/routing/v1/", StringComparison.Ordinal) && await OffersRoutingAsync(context)
        && ContentHost.Parse(context.RequestHeaders.Host.ToString(), _section.Domain) is { Kind: not (HostKind.Ipfs or HostKind.Ipns) } host
        && !await IsSiteAsync(host, context.Aborted);

    private async ValueTask<bool> IsSiteAsync(ContentHost host, CancellationToken cancellationToken) =>
        host.Kind is HostKind.Domain or HostKind.Name
        && (await _holders.LocateAsync(ContentRequest.ToLookup(host), cancellationToken)).Verdict != ServingVerdict.Unknown;

    /// <summary>Returns the domain if the reader has named it. <c>X-Forwarded-Host</c> can be forged, so no other name counts.</summary>
    private ContentHost? FindDomain(RequestContext context, ContentHost host)
    {
        if (host.Kind != HostKind.Domain)
            host = ContentHost.Parse(context.RequestHeaders["X-Forwarded-Host"].ToString(), _section.Domain);
        return host.Kind == HostKind.Domain ? host : null;
    }

    private string GetScheme(RequestContext context) => context.RequestHeaders["X-Forwarded-Proto"].ToString() switch
    {
        var scheme and ("http" or "https") => scheme,
        _ => _section.Tls is not null || _section.PublicUrl == "https://" + _section.Domain ? "https" : "http",
    };

    private async ValueTask<ContentLocation> LocateAsync(RequestContext context, ContentRequest request)
    {
        // Clients probe a gateway with the empty block, also one that serves only sites.
        if (request.IsProbe)
            return new() { Verdict = ServingVerdict.Unknown };

        // The pin of another user takes the way of a CID that is not pinned, so that the two answers cannot differ.
        if (request is { IsPrivate: true, Link: null } && !await Readers.AdmitKeyAsync(context, request.Cid))
            return new() { Verdict = ServingVerdict.Unknown };
        if (!request.IsSite && _serve == ServedContent.Sites)
            throw new ContentException(404, "this gateway serves only sites");

        // A search finds the blocks of a new pin also before this peer knows of the pin.
        var isSearched = GetServe(request) >= ServedContent.Blocks && request.IsRoot
            && ResponseFormats.Read(context).Format == ResponseFormat.Raw;
        return await _holders.LocateAsync(request.ToLookup(catchUp: !isSearched), context.Aborted);
    }

    private async ValueTask ServeAsync(Download download)
    {
        var context = download.Context;
        var request = download.Request;
        var verdict = download.Location.Verdict;
        var (format, acceptedName) = download.Style == SiteStyle.Web ? (ResponseFormat.Page, null) : ResponseFormats.Read(context);
        if (request.Link is not null && context.GetParameter("format") == "zip")
            format = ResponseFormat.Zip;
        var isUnpinned = verdict == ServingVerdict.Unknown && !request.IsSite;
        var servesBlock = request.IsRoot && (request.IsProbe || (isUnpinned && GetServe(request) >= ServedContent.Blocks));
        var isAdmitted = verdict is ServingVerdict.Pinned or ServingVerdict.Sharded
            || (GetServe(request) == ServedContent.Stored && (isUnpinned || verdict == ServingVerdict.Direct))
            || (format == ResponseFormat.Raw && (servesBlock || (request.IsRoot && verdict == ServingVerdict.Direct)));
        ContentHeaders.Describe(download);
        if (acceptedName is not null && format != ResponseFormat.Page && !context.Query.Has("format"))
        {
            var query = context.Target.Query + (context.Target.Query.Length > 0 ? "&format=" : "format=") + acceptedName;
            context.ResponseHeaders.ContentLocation = request.LinkPrefix + request.Path + UrlPath.FormatQuery(query);
        }

        if (servesBlock && format == ResponseFormat.Car && BlockResponder.IsInline(download.Root))
            await BlockResponder.SendInlineCarAsync(download);
        else if (!isAdmitted && !request.IsProbe)
            throw CreateRefusal(request, verdict);
        else if (format == ResponseFormat.IpnsRecord)
            throw new ContentException(400, "a record is served only for /ipns/NAME, and only with api.content.serve set to blocks");
        else
            await _responder.SendAsync(download, format);
    }
}
