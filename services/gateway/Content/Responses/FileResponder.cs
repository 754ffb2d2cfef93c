using System.Globalization;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Web;
using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Sends the file that the router has chosen: from memory if it is small, and otherwise as a stream. Thread-safe.</summary>
internal sealed class FileResponder(FileTypes types, FileBodies bodies, ContentRelay relay)
{
    // Compression would save such a file less than its headers cost.
    private const int MinCompressedBytes = 256;

    /// <param name="download">The request.</param>
    /// <param name="route">The file, which has passed the checks for takedowns.</param>
    /// <param name="outerRoots">The CIDs of the path before the router's root, each with a comma after it.</param>
    public async ValueTask SendAsync(Download download, FileRoute route, string outerRoots)
    {
        var context = download.Context;
        var file = route.File;
        var isWeb = download.Style == SiteStyle.Web;
        var chosenName = isWeb ? "" : context.GetParameter("filename");
        if (chosenName.Length == 0 && file.Parent is null && download.Request.Link is { } link)
            chosenName = link.Name;
        var type = await types.GetAsync(download, file, chosenName.Length > 0 ? chosenName : file.Name);
        var size = file.Node!.Size;

        // The specification tags an index page with the CID of its directory.
        var tagged = route.IsIndex && !isWeb ? file.Parent! : file;
        var name = tagged.Cid + (isWeb ? FileTag.GetSuffix(route, download.Request.Path, type) : "");
        var modified = GetDate(download, file);
        var varies = isWeb && size is >= MinCompressedBytes and <= FileBodies.MaxCompressedBytes && FileTypes.IsCompressible(type)
            && !route.Headers.Any(HeaderRules.IsEncoding);
        var coding = varies ? ChooseCoding(context.RequestHeaders) : null;
        var selection = Select(context, route.Status, FileTag.Format(name, coding), size, modified);
        using var compressed = coding is null || selection.Status is 304 or 412
            ? null
            : await bodies.GetCompressedAsync(download, file, coding == "br" ? CacheForm.Brotli : CacheForm.Gzip);
        if (compressed is { Bytes.Length: var length })
            selection = selection with { Length = length };
        else if (coding is not null && selection.Status != 304)
        {
            coding = null;
            selection = Select(context, route.Status, FileTag.Format(name, null), size, modified);
        }

        var roots = isWeb ? "" : outerRoots + (tagged.Parent is null ? name : $"{ContentHeaders.FormatRoots(tagged.Parent)},{name}");
        var headers = ContentHeaders.Begin(download, selection.Status, type, FileTag.Format(name, coding), roots);
        ContentHeaders.SetRange(headers, selection, size);
        if (compressed is not null)
            headers.ContentEncoding = coding;
        if (chosenName.Length > 0)
            headers.ContentDisposition = ContentHeaders.FormatDisposition(IsDownload(context) ? "attachment" : "inline", chosenName);
        if (modified is { } time)
            headers.LastModified = time.ToString("R", CultureInfo.InvariantCulture);
        if (selection.Status != 416)
            ContentHeaders.Apply(headers, route.Headers);
        if (varies)
            headers.Append("Vary", "Accept-Encoding");
        ContentHeaders.HideVersion(download);

        if (context.Method == "HEAD" || selection.Length == 0)
            return;
        if (selection.Length > BudgetLease.FreeBytes)
            download.BeginReading();
        using var plain = compressed is null ? await bodies.GetAsync(download, file, FileBodies.MaxPlainBytes) : null;
        if ((compressed ?? plain) is { Bytes: var bytes })
            await ResponseBody.SendAsync(context, bytes.Slice((int)selection.Offset, (int)selection.Length));
        else
            await StreamAsync(download, file, selection);
    }

    /// <summary>Returns "br" or "gzip" if the reader accepts it; otherwise null. A range always refers to the plain bytes.</summary>
    internal static string? ChooseCoding(IHeaderDictionary request)
    {
        if (request.Range.Count > 0)
            return null;
        string? chosen = null;
        var accepted = request.AcceptEncoding.ToString().AsSpan();
        foreach (var range in accepted.Split(','))
        {
            var entry = accepted[range];
            var end = entry.IndexOf(';') is >= 0 and var found ? found : entry.Length;
            if (end < entry.Length && StringWithQualityHeaderValue.TryParse(entry.ToString(), out var weighed) && weighed.Quality == 0)
                continue;
            if (entry[..end].Trim().Equals("br", StringComparison.OrdinalIgnoreCase))
                return "br";
            if (entry[..end].Trim().Equals("gzip", StringComparison.OrdinalIgnoreCase))
                chosen = "gzip";
        }

        return chosen;
    }

    /// <summary>Returns the <c>Last-Modified</c> of a file. Without one, a program that mirrors a link compares only the sizes.</summary>
    private static DateTimeOffset? GetDate(Download download, SiteEntry file)
    {
        // A rollback brings older files back, so their times say nothing about the answers of a site.
        var request = download.Request;
        if (request.IsSite)
            return null;

        // "wget --mirror" has just saved the listing under this name, and must replace it although the file is older.
        var headers = download.Context.RequestHeaders;
        if (request.Link is { ListsFiles: true } && file.Name == SiteRouter.IndexName && headers.IfModifiedSince.Count > 0)
            return null;
        var seconds = file.Node!.Fields.Mtime is ( > 0 and <= uint.MaxValue and var stored, _) ? stored : request.Link?.Modified ?? 0;
        return seconds is > 0 and <= uint.MaxValue ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;
    }

    private static bool IsDownload(RequestContext context) => context.GetParameter("download") == "true";

    /// <summary>Conditions and ranges do not apply to an error page.</summary>
    private static FileSelection Select(RequestContext context, int status, string etag, long size, DateTimeOffset? modified) =>
        status == 200
            ? FileSelection.FromHeaders(context.RequestHeaders, etag, size, takesFirstRange: true, modified)
            : new(status, 0, size);

    private Task StreamAsync(Download download, SiteEntry file, FileSelection selection)
    {
        download.BeginReading();
        return relay.SendAsync(download, file.Cid, selection.Offset, selection.Length, file.Node);
    }
}
