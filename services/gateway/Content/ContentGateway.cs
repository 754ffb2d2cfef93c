using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Http;
using Cluster.Model.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content;

/// <summary>The requests of the content gateway: it names the root of each, admits it, and has a holder answer. Thread-safe.</summary>
internal sealed class ContentGateway : IDisposable
{
    /// <summary>The time for which a reader waits for the first whole copy of a new pin.</summary>
    public static readonly TimeSpan FirstCopyTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The time within which a holder must send its headers, so that the reader has an answer within ten seconds.</summary>
    public static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(9);

    private static readonly TimeSpan FirstCopyInterval = TimeSpan.FromMilliseconds(100);

    private readonly ContentApiSection _section;
    private readonly ServedContent _serve;
    private readonly HolderFinder _holders;
    private readonly HolderConnections _connections;
    private readonly HolderClient _client;
    private readonly ContentRelay _relay;
    private readonly BlockResponder _blocks;
    private readonly TimeProvider _timeProvider;

    public ContentGateway(ContentApiSection section, ServedContent serve, HolderFinder holders, TimeProvider timeProvider, ILogger logger)
    {
        (_section, _serve, _holders, _timeProvider) = (section, serve, holders, timeProvider);
        _connections = new(holders.Tunnels, section.PeerGateways, timeProvider, logger);
        _client = new(holders, _connections);
        _relay = new(holders, _client, section.Domain, timeProvider, logger);
        _blocks = new(holders, timeProvider);
    }

    /// <summary>Handles <c>/routing/v1/</c> and requests for the IPNS record of a name, if blocks are served.</summary>
    public RequestHandler? Routing { get; init; }

    public async ValueTask HandleAsync(RequestContext context)
    {
        ResponseRules.AllowAllOrigins(context.ResponseHeaders);
        try
        {
            await RouteAsync(context);
        }
        catch (Exception error)
            when (!context.HasStarted && !context.Aborted.IsCancellationRequested && context.Errors.Map(error) is { } known)
        {
            // A client that sends this header probes for content, and takes only this status for "not here".
            var isProbe = known.Status == 404 && context.RequestHeaders.CacheControl == "only-if-cached";
            await context.Errors.SendAsync(context, isProbe ? 412 : known.Status, known.Message);
        }
        finally
        {
            ContentMetrics.Record(context.Status, context.BytesWritten);
        }
    }

    public void Dispose() => _connections.Dispose();

    /// <summary>Returns the requested format if it is "raw", "car" or "ipns-record", which no browser renders; otherwise null.</summary>
    private static string? GetTrustlessFormat(RequestContext context)
    {
        if (context.Query.Get("format") is { Length: > 0 } format)
            return format is "raw" or "car" or "ipns-record" ? format : null;
        return context.RequestHeaders.Accept.ToString().Split(',')
            .Select(static type => type.Split(';')[0].Trim() switch
            {
                BlockResponder.RawType => "raw",
                BlockResponder.CarType => "car",
                "application/vnd.ipfs.ipns-record" => "ipns-record",
                _ => null,
            })
            .FirstOrDefault(static found => found is not null);
    }

    private static void Redirect(RequestContext context, string location)
    {
        context.SendEmpty(301, json: false);
        context.ResponseHeaders.Location = location;

        // The location depends on headers that a shared cache does not tell apart.
        context.ResponseHeaders.CacheControl = "private";
    }

    private static ContentException CreateRefusal(ContentRequest request, ServingVerdict verdict) => verdict switch
    {
        ServingVerdict.Denied => ContentException.CreateDenied(),
        ServingVerdict.Unpublished => new(503, "this site has no live version yet"),
        ServingVerdict.Sharded => new(
            501, $"{request.Name} is stored in shards on several peers. Read it with \"ipfs-cluster-ctl get\" or /api/v1/content."),
        ServingVerdict.Direct => new(501, $"only the root block of {request.Name} is pinned. Request it with ?format=raw."),
        _ when request.IsSite => new(404, $"no site of this cluster has the name {request.Name}"),
        _ => new(404, $"{request.Name} is not pinned in this cluster. For a file in a pinned directory, use /ipfs/DIRECTORY/path."),
    };

    private async ValueTask RouteAsync(RequestContext context)
    {
        if (context.Method == "OPTIONS")
        {
            context.SendEmpty(200, json: false);
            return;
        }

        if (context.Method is not ("GET" or "HEAD"))
        {
            context.ResponseHeaders.Allow = "GET, HEAD, OPTIONS";
            throw new ContentException(405, "this gateway is read-only: use GET or HEAD");
        }

        var path = UpstreamTarget.NormalizePath(context.Target.RawPath);
        var host = ContentHost.Parse(context.RequestHeaders.Host.ToString(), _section.Domain);
        if (host.Kind is HostKind.Ipfs or HostKind.Ipns || await IsSiteAsync(host, context.Aborted))
            await ServeAsync(context, ContentRequest.FromHost(host, path));
        else if (ContentRequest.FromPath(path) is not { } request)
            await RouteOwnPathAsync(context, path);
        else if (GetTrustlessFormat(context) is null && FindDomain(context, host) is { } domain)
            Redirect(context, ContentRedirects.ToSubdomain(request, GetScheme(context), domain, context.Query));
        else
            await ServeAsync(context, request);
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
                Redirect(context, ContentRedirects.FromUri(context.Query.Get("uri")));
                break;
            case var _ when path.StartsWith("/routing/v1/", StringComparison.Ordinal)
                && _serve == ServedContent.Blocks && Routing is not null:
                await Routing(context);
                break;
            case var _ when path.StartsWith("/routing/v1/", StringComparison.Ordinal):
                throw new ContentException(404, "this gateway does no routing: its operator must set api.content.serve to blocks");
            default:
                throw new ContentException(404, "no site has this host, and the path begins with neither /ipfs/CID nor /ipns/NAME");
        }
    }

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

    private async ValueTask ServeAsync(RequestContext context, ContentRequest request)
    {
        var format = GetTrustlessFormat(context);
        var isRoot = request.Path is "" or "/";
        var isBlock = isRoot && format == "raw";
        var servesBlocks = _serve == ServedContent.Blocks;
        if (request is { IsSite: true, Origin: null } && format == "ipns-record" && servesBlocks && Routing is not null)
        {
            await Routing(context);
            return;
        }

        // Clients probe a gateway with the empty block.
        if (!request.IsSite && isRoot && BlockResponder.IsInline(request.Cid)
            && (request.Cid.Multihash.Digest.IsEmpty || (servesBlocks && format is "raw" or "car")))
        {
            await BlockResponder.SendInlineAsync(context, request, asCar: format == "car");
            return;
        }

        if (!request.IsSite && _serve == ServedContent.Sites)
            throw new ContentException(404, "this gateway serves only sites");
        var started = _timeProvider.GetTimestamp();
        var lookup = request.ToLookup(catchUp: !(isBlock && servesBlocks));
        var location = await _holders.LocateAsync(lookup, context.Aborted);
        if (isBlock && (location.Verdict is ServingVerdict.Direct or ServingVerdict.Sharded
            || (location.Verdict == ServingVerdict.Unknown && servesBlocks && !request.IsSite)))
        {
            context.BeginDownload();
            await _blocks.SearchAsync(context, request, request.IsSite ? location.Root.ToCid() : request.Cid);
            return;
        }

        if (location.Verdict == ServingVerdict.Pinned)
            context.BeginDownload();
        while (!await TryRelayAsync(context, request, location, started))
        {
            await Task.Delay(FirstCopyInterval, _timeProvider, context.Aborted);
            location = await _holders.LocateAsync(lookup, context.Aborted);
        }
    }

    /// <summary>Sends the response of a holder. Returns false if the reader should wait for a copy that is still being made.</summary>
    private async Task<bool> TryRelayAsync(RequestContext context, ContentRequest request, ContentLocation location, long started)
    {
        if (location.Verdict != ServingVerdict.Pinned)
            throw CreateRefusal(request, location.Verdict);
        var download = new Download(context, request, location);
        var (holder, response, failures) = await _client.OpenAsync(download, HeadersTimeout - _timeProvider.GetElapsedTime(started));

        // It is only to be expected that a peer without an allocation has no copy.
        var relevant = failures.Where(static failure => failure.Holder.Allocated || failure.Response is not null).ToList();
        if (holder is not null && relevant.Exists(static failure => failure.Fault != HolderFault.Incomplete && !failure.Holder.Offline))
            ContentMetrics.Failovers.Add(1);

        // If every holder fails alike, the content itself is the cause, and Kubo's text says how.
        if (holder is null && relevant.Count > 0 && relevant.TrueForAll(static failure => failure.Response is not null))
            (holder, response) = (relevant[0].Holder, relevant[0].Response);
        if (holder is not null && response is not null)
        {
            using (response)
                await _relay.SendAsync(download, holder, response);
            return true;
        }

        var isBeingCopied = relevant.Exists(static failure => failure.Fault == HolderFault.Incomplete);
        if (isBeingCopied && _timeProvider.GetElapsedTime(started) < FirstCopyTimeout)
            return false;
        var reasons = string.Concat(relevant.Select(static failure => "\n  " + failure.Describe()));
        throw new ContentException(503, $"no peer can deliver a whole copy of {download.Root} at the moment: try again later{reasons}");
    }
}
