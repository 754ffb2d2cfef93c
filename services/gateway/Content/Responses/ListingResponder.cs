using System.Globalization;
using System.Net;
using System.Text;
using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.Http;
using Cluster.Web.Routing;
using Ipld;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Sends the page that lists a directory without an index page. A large one is streamed. Thread-safe.</summary>
internal sealed class ListingResponder(DagWalks walks, Takedowns takedowns)
{
    // Unlike a file, the page may change with a release.
    private const string Caching = "public, max-age=604800, stale-while-revalidate=2678400";

    private const string Style = ":root{color-scheme:light dark}body{font:1rem system-ui,sans-serif;margin:2rem}"
        + "h1{font-size:1.25rem;overflow-wrap:anywhere}th{text-align:left}th,td{padding:.2rem 1.5rem .2rem 0}td+td{font-family:monospace}";

    public async Task SendAsync(Download download, SiteEntry directory, string roots)
    {
        var context = download.Context;

        // Any listing of the directory is as good as this one, including one that Kubo has made.
        var end = $"_CID-{directory.Cid}\"";
        var known = EntityTagHeaderValue.TryParseList(context.RequestHeaders.IfNoneMatch, out var tags)
            ? tags.FirstOrDefault(tag => tag.Tag.EndsWith(end, StringComparison.Ordinal))?.Tag.Value
            : null;
        var own = $"\"DirIndex-1{end}";
        var status = Preconditions.Evaluate(context.RequestHeaders, known ?? own);
        var headers = ResponseHead.Begin(download, status, "text/html; charset=utf-8", own, roots);
        if (download.Request.IsImmutable)
            headers.CacheControl = Caching;
        ResponseHead.HideVersion(download);
        if (status == 304 || context.Method == "HEAD")
            return;

        download.BeginReading();
        await using var body = new ResponseBody(context);
        await WriteAsync(FormatTop(download.Request));
        await walks.RunAsync(download, directory.Cid, false, takedowns.CreateArchiveCheck(download), async reader =>
        {
            await foreach (var entry in reader.ListAsync(directory.Node!, context.Aborted))
                await WriteAsync(FormatRow(entry));
        });
        await WriteAsync("</table>\n</body>\n</html>\n");
        await body.FlushAsync(context.Aborted);

        ValueTask WriteAsync(string text) => body.WriteAsync(Encoding.UTF8.GetBytes(text), context.Aborted);
    }

    private static string FormatTop(ContentRequest request)
    {
        var title = "Index of " + WebUtility.HtmlEncode((request.Link?.Name ?? request.Prefix) + UrlPath.ToText(request.Path));
        var up = request.Path == "/" ? "" : "<tr><td><a href=\"../\">..</a></td><td></td><td></td></tr>\n";
        return $"""
            <!DOCTYPE html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{title}</title>
            <style>{Style}</style>
            </head>
            <body>
            <h1>{title}</h1>
            <table>
            <tr><th>Name</th><th>Stored bytes</th><th>CID</th></tr>
            {up}
            """;
    }

    // Without "./", a name such as "javascript:..." would be a scheme.
    private static string FormatRow(DagPbLink entry) => string.Create(
        CultureInfo.InvariantCulture,
        $"<tr><td><a href=\"./{WebUtility.HtmlEncode(UrlPath.Encode(entry.NameBytes.Span))}\">{WebUtility.HtmlEncode(entry.Name)}</a></td>"
        + $"<td>{entry.Size:N0}</td><td>{entry.Cid}</td></tr>\n");
}
