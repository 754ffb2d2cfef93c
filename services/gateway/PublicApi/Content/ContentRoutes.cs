using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Content.Links;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Sends content as plain HTTP, with the headers that browsers and download tools need. A gRPC method cannot set those.</summary>
internal sealed partial class ContentRoutes(ServiceClients peer, ContentLinks links, CancellationToken stopping)
{
    private const string LinksPath = ApiJson.PathPrefix + "links/";

    // Users' content shares its origin with the console. The sandbox gives a page an origin of its own, and runs none of its scripts.
    private const string Policy = "sandbox; default-src 'none'; img-src data:; style-src 'unsafe-inline'; font-src data:";

    private readonly ContentReader _reader = new(peer);

    public IEnumerable<Route> Routes => ((string[])["GET", "HEAD"]).SelectMany(method => (Route[])
    [
        new(method, ApiJson.PathPrefix + "content/{cid}", Permission.ReadOwnPins, context => HandleAsync(context, ReadAsync)),
        new(method, LinksPath + "{name}", Permission.Public, context => HandleAsync(context, FollowLinkAsync)),
        new(method, PagesPath + "{path*}", Permission.Public, context => HandleAsync(context, ShowPageAsync)),
    ]);

    /// <summary>Returns the URL of a link. The name in it is only for people and for tools that save under it.</summary>
    public static string GetLinkUrl(ContentTarget target, string secret) =>
        $"{LinksPath}{Uri.EscapeDataString(target.FileName)}?secret={secret}";

    private async ValueTask HandleAsync(RequestContext context, Func<RequestContext, CancellationToken, Task> sendAsync)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.Aborted, stopping);
        try
        {
            await sendAsync(context, ended.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !context.Aborted.IsCancellationRequested)
        {
            var method = ContentService.Descriptor.FindMethodByName(nameof(ContentApi.ReadContent));
            using var responses = new JsonResponseWriter(context, method, bytesField: "data");
            await responses.FailAsync(error is RpcException failure && !stopping.IsCancellationRequested
                ? ApiStatus.WithDetails(failure)
                : ApiStatus.Create(StatusCode.Unavailable, ErrorCause.ShuttingDown, "the peer is shutting down"));
        }
    }

    private Task ReadAsync(RequestContext context, CancellationToken cancellationToken)
    {
        var request = new ReadContentRequest();
        JsonRequestParser.MergeQuery(request, context.Target.Query);
        JsonRequestParser.SetField(request, "cid", context.Parameters["cid"]);
        ContentReader.Validate(request);
        return SendAsync(context, request, isDownload: false, cancellationToken);
    }

    /// <summary>Finds a link, and lets the request act for the user who has created it.</summary>
    private ContentLinks.Link EnterLink(RequestContext context, string secret)
    {
        var link = links.Find(secret)
            ?? throw ApiStatus.Create(
                StatusCode.NotFound, ErrorCause.LinkExpired, "this link has expired: open the file again to get a new one");
        (context.User, context.KeyId, CurrentCaller.Value) = (link.Caller?.User, link.Caller?.KeyId, link.Caller);
        return link;
    }

    private async Task FollowLinkAsync(RequestContext context, CancellationToken cancellationToken)
    {
        var secret = context.Query.Get("secret");
        var link = EnterLink(context, secret);
        await using var revocation = link.Revoked.Register(context.Abort);
        switch (context.Query.Get("format"))
        {
            case "":
                await SendAsync(context, link.Read, context.Query.Get("download") == "true", cancellationToken);
                break;
            case "zip" when link.Read.Tar:
                await SendZipAsync(context, await _reader.FindAsync(link.Read.Cid, link.Read.Path, cancellationToken), cancellationToken);
                break;
            case "html" when link.Read.Tar:
                RedirectToIndex(context, [secret]);
                break;
            default:
                throw ApiStatus.InvalidArgument("format", "only the link to a directory has a format, which is zip or html");
        }
    }

    private async Task SendAsync(RequestContext context, ReadContentRequest request, bool isDownload, CancellationToken cancellationToken)
    {
        var target = await _reader.FindAsync(request.Cid, request.Path, cancellationToken);
        var info = request.Car ? null : await _reader.DescribeAsync(target, cancellationToken);
        if (info is { Type: EntryType.File } && !request.Tar)
        {
            await SendFileAsync(context, target, request, info, isDownload, cancellationToken);
            return;
        }

        if (Preconditions.Evaluate(context.RequestHeaders, etag: "") is not 200 and var status)
        {
            context.SendEmpty(status, json: false);
            return;
        }

        // The read explains why anything else cannot be sent as a file, so HEAD starts it too.
        var (type, extension) = request.Car ? ("application/vnd.ipld.car", ".car") : ("application/x-tar", ".tar");
        await SendBodyAsync(context, target, request, SetArchiveHeaders, cancellationToken);

        void SetArchiveHeaders() => SetHeaders(context, 200, type, target.FileName + extension, isDownload: true);
    }

    private async Task SendFileAsync(
        RequestContext context,
        ContentTarget target,
        ReadContentRequest request,
        ContentInfo info,
        bool isDownload,
        CancellationToken cancellationToken)
    {
        // A part that offset and length select is a resource of its own, to which the Range header applies.
        var start = Math.Min(request.Offset, info.SizeBytes);
        var size = Math.Min(info.SizeBytes - start, request.Length > 0 ? request.Length : long.MaxValue);
        var (etag, type) = size == info.SizeBytes
            ? ($"\"{info.Cid}\"", info.MediaType)
            : (FormattableString.Invariant($"\"{info.Cid}.{start}.{size}\""), MediaTypes.Binary);
        var (status, offset, length) = FileSelection.FromHeaders(context.RequestHeaders, etag, size);
        var fileName = target.FileName;

        // The name of a pin is a title, and a file that is saved under it would not open.
        if (isDownload && target.Path.Length == 0 && Web.Routing.LinkNames.GetExtension(fileName) == "")
            fileName += FileExtensions.Guess(await _reader.ReadStartAsync(target, FileExtensions.SampleLength, cancellationToken));
        if (length == 0 || context.Method == "HEAD")
            SetFileHeaders();
        else
            await SendBodyAsync(context, target, new() { Offset = start + offset, Length = length }, SetFileHeaders, cancellationToken);

        void SetFileHeaders()
        {
            var headers = SetHeaders(context, status, type, fileName, isDownload);
            headers.ETag = etag;
            headers.AcceptRanges = "bytes";
            headers.ContentLength = status == 304 ? null : length;
            if (status == 206)
                headers.ContentRange = new ContentRangeHeaderValue(offset, offset + length - 1, size).ToString();
            else if (status == 416)
                headers.ContentRange = new ContentRangeHeaderValue(size).ToString();
        }
    }

    /// <summary>Sets the headers only when the first bytes have arrived, so that an earlier failure is sent as an ordinary error.</summary>
    private async Task SendBodyAsync(
        RequestContext context, ContentTarget target, ReadContentRequest form, Action setHeaders, CancellationToken cancellationToken)
    {
        await context.BeginReadAsync(form.Length);
        await using var parts = _reader.ReadAsync(target, form, cancellationToken).GetAsyncEnumerator(cancellationToken);
        var hasPart = await parts.MoveNextAsync();
        setHeaders();
        for (; hasPart && context.Method != "HEAD"; hasPart = await parts.MoveNextAsync())
        {
            context.Count(parts.Current.Data.Length);
            await context.Output.WriteAsync(parts.Current.Data.Memory, cancellationToken);
        }
    }

    private static IHeaderDictionary SetHeaders(RequestContext context, int status, string type, string fileName, bool isDownload)
    {
        var disposition = new ContentDispositionHeaderValue(isDownload ? "attachment" : "inline");
        disposition.SetHttpFileName(fileName);
        context.SendEmpty(status, json: true);
        var headers = context.ResponseHeaders;
        headers.ContentLength = null;
        headers.ContentType = type;
        headers.ContentDisposition = disposition.ToString();
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        if (!MediaTypes.HasViewer(type))
            headers.ContentSecurityPolicy = context.Path.StartsWith(PagesPath, StringComparison.Ordinal) ? PagePolicy : Policy;

        // The bytes never change, but the right to read them can end, so a browser must ask again before each use.
        headers.CacheControl = "private, no-cache";
        headers["X-Accel-Buffering"] = "no";
        return headers;
    }
}
