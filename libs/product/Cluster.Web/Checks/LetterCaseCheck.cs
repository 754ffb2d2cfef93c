using Cluster.Web.Routing;
using Ipld;

namespace Cluster.Web.Checks;

/// <summary>
/// Warns of links that match a file only in another letter case. They work on the disks of Windows and macOS, but not here. It reads only
/// the upper pages of a large site, because publishing waits for it. Not thread-safe.
/// </summary>
internal sealed class LetterCaseCheck(RouteRequest front, CheckedContent content, FindingList findings)
{
    private const int MaxPages = 200;
    private const int MaxStyleSheets = 20;
    private const int MaxPageBytes = 256 << 10;
    private const int MaxPathCharacters = 4 << 20;

    private readonly HashSet<string> _paths = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _judged = [];
    private readonly List<SiteEntry> _pages = [];
    private readonly List<SiteEntry> _styleSheets = [];
    private int _characters;

    /// <summary>Takes note of an entry of the site, whose block need not have been read.</summary>
    public void Add(SiteEntry entry)
    {
        if (_characters > MaxPathCharacters)
            return;
        var path = UrlPath.ToText(entry.Path);
        _characters += path.Length;
        _paths.Add(path);
        var extension = Path.GetExtension(path).ToLowerInvariant();
        if (extension is ".html" or ".htm" && _pages.Count < MaxPages)
            _pages.Add(entry);
        else if (extension is ".css" && _styleSheets.Count < MaxStyleSheets)
            _styleSheets.Add(entry);
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (var page in _styleSheets.Concat(_pages).TakeWhile(_ => !content.IsFull))
        {
            if (await content.FindAsync(walk => walk.Load(page), cancellationToken) is not { Node.IsFile: true })
                continue;
            var name = Finding.Quote(UrlPath.ToText(page.Path)[1..]);
            try
            {
                var bytes = await content.ReadFileAsync(page.Cid, MaxPageBytes, cancellationToken);
                using var reader = new StreamReader(new MemoryStream(bytes));
                foreach (var (line, path) in PageLinks.Find(page.Path, await reader.ReadToEndAsync(cancellationToken)))
                {
                    if (await FindProblemAsync(path, cancellationToken) is { } problem)
                        findings.AddWarning(name, line, problem);
                }
            }
            catch (Exception error) when (error is InvalidDataException or IpldDecodeException)
            {
                findings.AddWarning(name, 0, $"the file is malformed: {Finding.Quote(error.Message)}");
            }
        }
    }

    /// <summary>Judges each target once, because a menu repeats its mistake on every page.</summary>
    private async Task<string?> FindProblemAsync(string path, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var link = UrlPath.ToText(path).TrimEnd('/');
        if (!(_paths.TryGetValue(link, out var actual) || _paths.TryGetValue(link + ".html", out actual))
            || actual.StartsWith(link, StringComparison.Ordinal) || !_judged.Add(link))
        {
            return null;
        }

        // The site may have both spellings, or a rule for this one. The fallback page of an application does not repair the link.
        var request = front with { Path = path };
        var works = await content.RouteAsync(known => SiteRouter.FindPage(request, known), cancellationToken) switch
        {
            FileRoute { Status: 200 } sent => UrlPath.ToText(sent.File.Path).StartsWith(link, StringComparison.OrdinalIgnoreCase),
            var other => other is RedirectRoute or ListingRoute,
        };
        return works ? null : $"the link to {Finding.Quote(link)} does not find {Finding.Quote(actual)}, because letter case matters here";
    }
}
