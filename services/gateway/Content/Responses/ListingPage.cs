using System.Globalization;
using System.Net;
using System.Text;
using Cluster.Contracts;
using Cluster.Web.Routing;
using Ipld;

namespace Cluster.Gateway.Content.Responses;

/// <summary>The HTML of a directory's listing, which needs no script and no other file. Does no I/O.</summary>
internal static class ListingPage
{
    public const string Bottom = "</tbody>\n</table>\n</main>\n</body>\n</html>\n";

    private const string Style = """
        :root { color-scheme: light dark; --page: #f5f6f8; --card: #fff; --line: #e1e5ea; --muted: #56616f; --accent: #0b6b7d }
        @media (prefers-color-scheme: dark) {
          :root { --page: #0e1217; --card: #161c23; --line: #29323d; --muted: #9eabba; --accent: #58c4d8 }
        }
        body { margin: 0; background: var(--page); font: 1rem/1.4 system-ui, sans-serif; overflow-wrap: anywhere }
        main { max-width: 48rem; margin: auto; padding: min(3rem, 6vw) 1rem }
        header { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: 1rem; margin-bottom: 1.5rem }
        h1 { margin: 0; font-size: 1.375rem }
        p { margin: .25rem 0 0 }
        p, th, td + td, code { color: var(--muted); font-size: .875rem; font-weight: 400 }
        a { display: block; padding: .7rem 1rem; color: var(--accent); text-decoration: none }
        a:hover { text-decoration: underline }
        button { padding: .7rem 1rem; border: 0; border-radius: .5rem; background: var(--accent); color: var(--card); cursor: pointer }
        button { font: 600 1rem/1.4 system-ui, sans-serif }
        table { width: 100%; border: 1px solid var(--line); border-radius: .625rem; border-spacing: 0; background: var(--card) }
        th { padding: .6rem 1rem; text-align: left }
        td { padding: 0; border-top: 1px solid var(--line) }
        th + th, td + td { width: 1%; padding: 0 1rem 0 0; text-align: right; white-space: nowrap }
        code { display: block; margin: -.5rem 1rem .7rem; font-size: .75rem }
        .folder a { font-weight: 600 }
        tbody:empty::after { content: "This folder is empty."; display: block; padding: 1rem }
        """;

    public static string FormatTop(ContentRequest request)
    {
        var path = UrlPath.ToText(request.Path);
        var title = $"Index of {request.Prefix}{path}";
        var note = "";
        var button = "";
        if (request.Link is { } link)
        {
            var end = DateTimeOffset.FromUnixTimeSeconds(link.Expires).ToString("d MMM yyyy, HH:mm", CultureInfo.InvariantCulture);
            title = (link.Name.Length > 0 ? link.Name : "Shared folder") + path.TrimEnd('/').Replace("/", " / ", StringComparison.Ordinal);
            note = $"<p>This link works until {end} UTC.</p>";
            button = FormatZipButton(request.IsRoot ? "Download all as ZIP" : "Download this folder as ZIP");
        }

        return FormatTop(title, note, button, request.IsRoot);
    }

    /// <summary>Returns the start of the listing of a folder that the console has opened.</summary>
    public static string FormatTop(string title, bool isRoot) =>
        FormatTop(title, note: "", FormatZipButton("Download as ZIP"), isRoot);

    public static string FormatRow(DagPbLink entry, ulong size, bool isFolder, bool showsCid) =>
        FormatRow(entry.Name, entry.NameBytes.Span, SizeText.Format(size), isFolder, showsCid ? $"<code>{entry.Cid}</code>" : "");

    public static string FormatRow(string name, long size, bool isFolder) =>
        FormatRow(name, Encoding.UTF8.GetBytes(name), isFolder ? "" : SizeText.Format(size), isFolder, cid: "");

    /// <summary>Programs that mirror a listing follow every link, so they would fetch each file again for each folder above it.</summary>
    private static string FormatZipButton(string label) => $"<form><button name=\"format\" value=\"zip\">{label}</button></form>";

    /// <summary>Returns a relative URL that also works in fsspec, which appends it to the folder's URL without parsing it.</summary>
    private static string FormatTarget(ReadOnlySpan<byte> name)
    {
        // With its colon, a name such as "javascript:..." would be a scheme. With its ampersand, a name would need an HTML entity.
        var target = UrlPath.Encode(name).Replace(":", "%3A", StringComparison.Ordinal).Replace("&", "%26", StringComparison.Ordinal);

        // fsspec takes all that begins with these letters for the URL of another site.
        return target.StartsWith("http", StringComparison.Ordinal) ? "%68" + target[1..] : target;
    }

    private static string FormatTop(string title, string note, string button, bool isRoot)
    {
        var up = isRoot ? "" : "<tr><td colspan=\"2\"><a href=\"../\">&uarr; Parent folder</a></td></tr>\n";
        return $"""
            <!DOCTYPE html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{WebUtility.HtmlEncode(title)}</title>
            <style>{Style}</style>
            </head>
            <body>
            <main>
            <header><div><h1>{WebUtility.HtmlEncode(title)}</h1>{note}</div>{button}</header>
            <table>
            <thead><tr><th>Name</th><th>Size</th></tr></thead>
            <tbody>{up}
            """;
    }

    private static string FormatRow(string name, ReadOnlySpan<byte> nameBytes, string size, bool isFolder, string cid)
    {
        var (row, slash) = isFolder ? ("<tr class=\"folder\">", "/") : ("<tr>", "");
        var target = FormatTarget(nameBytes) + slash;
        return $"{row}<td><a href=\"{target}\">{WebUtility.HtmlEncode(name)}{slash}</a>{cid}</td><td>{size}</td></tr>\n";
    }
}
