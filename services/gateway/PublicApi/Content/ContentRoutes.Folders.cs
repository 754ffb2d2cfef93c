using System.IO.Pipelines;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Content.Responses;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Content;

// The link to a folder as a ZIP archive and as web pages. Neither needs a content gateway, so they work wherever the console does.
internal sealed partial class ContentRoutes
{
    private const string PagesPath = ApiJson.PathPrefix + "pages/";
    private const string IndexName = "index.html";

    // A page may load the other files of its folder. It runs no script and sends no form, because it appears under the console's address.
    private const string PagePolicy = "sandbox allow-downloads; default-src 'none'; img-src 'self' data:; media-src 'self'; "
        + "style-src 'self' 'unsafe-inline'; font-src 'self' data:";

    // The button for the ZIP archive is a form.
    private const string ListingPolicy = "sandbox allow-downloads allow-forms; default-src 'none'; style-src 'unsafe-inline'";

    /// <summary>The API removes the final slash of a path, so a directory is addressed by its index page, even if it has none.</summary>
    private static void RedirectToIndex(RequestContext context, string[] names)
    {
        context.ResponseHeaders.Location = PagesPath + string.Join('/', names.Append(IndexName).Select(Uri.EscapeDataString));
        context.SendEmpty(302, json: false);
    }

    private async Task ShowPageAsync(RequestContext context, CancellationToken cancellationToken)
    {
        // The first segment is the secret.
        var segments = EntryPaths.Split(context.Parameters["path"]);
        var link = EnterLink(context, segments.FirstOrDefault(""));
        await using var revocation = link.Revoked.Register(context.Abort);
        if (!link.Read.Tar)
            throw ApiStatus.InvalidArgument("path", "only the link to a directory has pages");
        var target = await FindAsync(segments[1..]);
        ContentInfo info;
        try
        {
            info = await _reader.DescribeAsync(target, cancellationToken);
        }
        catch (RpcException error) when (error.GetCause() == ErrorCause.PathNotFound && segments[^1] == IndexName)
        {
            var folder = await FindAsync(segments[1..^1]);
            await (context.Query.Get("format") == "zip"
                ? SendZipAsync(context, folder, cancellationToken)
                : SendListingAsync(context, folder, isRoot: segments.Length == 2, cancellationToken));
            return;
        }

        if (info.Type != EntryType.File)
        {
            RedirectToIndex(context, segments);
            return;
        }

        // The console trusts the style sheets of its own origin. A sandboxed page has another origin, so only it gets their type.
        context.ResponseHeaders.Vary = "Sec-Fetch-Site";
        if (WebPagePolicy.IsCrossOrigin(context.RequestHeaders) && target.Name.EndsWith(".css", StringComparison.OrdinalIgnoreCase))
            info.MediaType = "text/css; charset=utf-8";
        await SendFileAsync(context, target, new(), info, isDownload: false, cancellationToken);

        Task<ContentTarget> FindAsync(string[] names) =>
            _reader.FindAsync(link.Read.Cid, string.Join('/', [link.Read.Path, .. names]).TrimStart('/'), cancellationToken);
    }

    private async Task SendListingAsync(RequestContext context, ContentTarget folder, bool isRoot, CancellationToken cancellationToken)
    {
        await context.BeginReadAsync();
        await using var entries = _reader.ListAsync(folder, query: null, cancellationToken).GetAsyncEnumerator(cancellationToken);
        var hasEntry = await entries.MoveNextAsync();
        SetHeaders(context, 200, "text/html; charset=utf-8", IndexName, isDownload: false).ContentSecurityPolicy = ListingPolicy;
        if (context.Method == "HEAD")
            return;
        await using var body = new ResponseBody(context);
        await WriteAsync(ListingPage.FormatTop(folder.FileName, isRoot));
        for (; hasEntry; hasEntry = await entries.MoveNextAsync())
            await WriteAsync(ListingPage.FormatRow(entries.Current.Name, entries.Current.SizeBytes, IsDirectory(entries.Current)));
        await WriteAsync(ListingPage.Bottom);
        await body.FlushAsync(cancellationToken);

        static bool IsDirectory(ContentEntry entry) => entry.Type == EntryType.Directory;

        async Task WriteAsync(string text)
        {
            // Once the response has begun, a failure resets it, and cannot be appended to a part of the page.
            await body.WriteAsync(Encoding.UTF8.GetBytes(text), cancellationToken);
            if (!context.HasStarted)
                await body.FlushAsync(cancellationToken);
        }
    }

    /// <summary>Converts the folder's tar archive, which holders of every release can send in one stream.</summary>
    private async Task SendZipAsync(RequestContext context, ContentTarget folder, CancellationToken cancellationToken)
    {
        await context.BeginReadAsync();
        await context.ReserveFolderAsync(1);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var parts = _reader.ReadAsync(folder, new() { Tar = true }, ended.Token).GetAsyncEnumerator(ended.Token);
        var hasPart = await parts.MoveNextAsync();
        SetHeaders(context, 200, "application/zip", folder.FileName + ".zip", isDownload: true);
        if (context.Method == "HEAD")
            return;

        // Once the response has begun, any failure resets it, so that a part of the archive cannot look like all of it.
        await using var body = new ResponseBody(context);
        await body.FlushAsync(cancellationToken);
        var tar = new Pipe();
        var filling = FillAsync();
        try
        {
            await using var source = tar.Reader.AsStream();
            await ZipWriter.ConvertAsync(source, folder.FileName, body, context.ReserveFolderAsync, cancellationToken);
            await body.FlushAsync(cancellationToken);
        }
        finally
        {
            await ended.CancelAsync();
            await filling;
        }

        async Task FillAsync()
        {
            try
            {
                for (; hasPart; hasPart = await parts.MoveNextAsync())
                    await tar.Writer.WriteAsync(parts.Current.Data.Memory, ended.Token);
                await tar.Writer.CompleteAsync();
            }
            catch (Exception error)
            {
                // The reader of the pipe throws it.
                await tar.Writer.CompleteAsync(error);
            }
        }
    }
}
