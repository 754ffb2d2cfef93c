using System.Text;
using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.Http;
using Cluster.Web;
using Cluster.Web.Routing;
using Ipld;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Sends the page that lists a directory without an index page. A large one is streamed. Thread-safe.</summary>
internal sealed class ListingResponder(DagWalks walks, RouteResolver routes, Takedowns takedowns)
{
    // Unlike a file, the page may change with a release.
    private const string Caching = "public, max-age=604800, stale-while-revalidate=2678400";

    private const int ConcurrentReads = 8;

    public async Task SendAsync(Download download, SiteEntry directory, string roots)
    {
        var context = download.Context;

        // Any listing of the directory is as good as this one, including one that Kubo has made.
        var end = $"_CID-{directory.Cid}\"";
        var known = EntityTagHeaderValue.TryParseList(context.RequestHeaders.IfNoneMatch, out var tags)
            ? tags.FirstOrDefault(tag => tag.Tag.EndsWith(end, StringComparison.Ordinal))?.Tag.Value
            : null;
        var own = $"\"DirIndex-3{end}";
        var status = Preconditions.Evaluate(context.RequestHeaders, known ?? own);
        var headers = ContentHeaders.Begin(download, status, "text/html; charset=utf-8", own, roots);
        if (download.Request.IsImmutable)
            headers.CacheControl = Caching;
        ContentHeaders.HideVersion(download);
        if (status == 304 || context.Method == "HEAD")
            return;

        download.BeginReading();
        await using var body = new ResponseBody(context);
        await WriteAsync(ListingPage.FormatTop(download.Request));
        await walks.RunAsync(download, directory.Cid, false, takedowns.CreateArchiveCheck(download), async reader =>
        {
            await foreach (var entries in reader.ListAsync(directory.Node!, context.Aborted).Chunk(ConcurrentReads))
                await WriteAsync(string.Concat(await Task.WhenAll(entries.Select(entry => FormatRowAsync(download, entry)))));
        });
        await WriteAsync(ListingPage.Bottom);
        await body.FlushAsync(context.Aborted);

        ValueTask WriteAsync(string text) => body.WriteAsync(Encoding.UTF8.GetBytes(text), context.Aborted);
    }

    /// <summary>A raw block is always a file, and has the size that its directory states, unless that states none.</summary>
    private static bool NeedsRead(DagPbLink entry) => entry.Cid.Codec == Multicodec.DagPb || entry.Size == 0;

    private async Task<string> FormatRowAsync(Download download, DagPbLink entry)
    {
        // A directory does not say which of its entries are folders, and programs that mirror a listing skip those that look like files.
        var route = NeedsRead(entry) ? await ExamineAsync(download, entry.Cid) : null;
        var size = route is FileRoute { File.Node: { } file } ? (ulong)file.Size : entry.Size;

        // The router redirects a directory to its path with a slash.
        return ListingPage.FormatRow(entry, size, isFolder: route is RedirectRoute, showsCid: download.Request.Link is null);
    }

    private async Task<Web.Routing.Route?> ExamineAsync(Download download, Cid entry)
    {
        try
        {
            return await routes.ResolveAsync(download, new(entry, "", SiteStyle.Ipfs), isPage: true);
        }
        catch (Exception error) when (error is ContentException or IpldDecodeException or InvalidDataException)
        {
            // One unreadable entry must not hide the others. The reader gets its error on opening it.
            return null;
        }
    }
}
