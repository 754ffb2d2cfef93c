using System.IO.Pipelines;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.WebConsole;

/// <summary>Serves the files of the web console. They hold no data, so they need no credentials.</summary>
/// <param name="open">Opens a file by its path in <c>console/dist/files</c>; returns null if there is none.</param>
internal sealed class ConsoleEndpoints(Func<string, Stream?> open)
{
    private const string RootPath = "/console";
    private const string PageFile = "index.html";

    // The only frame is the preview of a PDF file. The console itself cannot be framed, and a page among users' content is sandboxed.
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "media-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'";

    public static ConsoleEndpoints FromResources() =>
        new(static file => typeof(ConsoleEndpoints).Assembly.GetManifestResourceStream($"console/{file}"));

    /// <summary>Returns the console's URL on a listener. Browsers do not open the address that stands for all interfaces.</summary>
    public static string GetUrl(string listener) => listener
        .Replace("//0.0.0.0:", "//127.0.0.1:", StringComparison.Ordinal)
        .Replace("//[::]:", "//[::1]:", StringComparison.Ordinal) + RootPath;

    /// <summary>Returns the route for a request that no API has one for; null if it is not meant for the console either.</summary>
    public Route? Find(RequestContext context)
    {
        if (context.Method is not ("GET" or "HEAD"))
            return null;
        if (context.Path == RootPath || context.Path.StartsWith(RootPath + "/", StringComparison.Ordinal))
            return new Route(context.Method, RootPath, Permission.Public, SendAsync);
        var isBrowser = context.RequestHeaders.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);
        // Kubo has its own page at /webui, so people look there.
        var isEntrance = context.Path is "/webui" or "/webui/" || (context.Path == "/" && isBrowser);
        return isEntrance ? new Route(context.Method, context.Path, Permission.Public, RedirectAsync) : null;
    }

    private static ValueTask RedirectAsync(RequestContext context)
    {
        context.ResponseHeaders.Location = RootPath;
        context.SendEmpty(302, json: false);
        return ValueTask.CompletedTask;
    }

    private static string? ChooseEncoding(RequestContext context)
    {
        if (!StringWithQualityHeaderValue.TryParseList(context.RequestHeaders.AcceptEncoding, out var offers))
            return null;
        return Accepts("br") ? "br" : Accepts("gzip") ? "gzip" : null;

        bool Accepts(string name) =>
            offers.Any(offer => offer.Quality != 0 && offer.Value.Equals(name, StringComparison.OrdinalIgnoreCase));
    }

    private static string? GetContentType(string file) => Path.GetExtension(file) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => null,
    };

    private async ValueTask SendAsync(RequestContext context)
    {
        // All other paths are routes within the page.
        var isAsset = context.Path.StartsWith(RootPath + "/assets/", StringComparison.Ordinal);
        var file = isAsset ? context.Path[(RootPath.Length + 1)..] : PageFile;
        var encoding = ChooseEncoding(context);
        await using var content = open(encoding is null ? file : $"{file}.{encoding}");
        if (content is null || GetContentType(file) is not { } type)
        {
            await context.SendErrorAsync(404, isAsset ? "not found" : "this program was compiled without the console: use ./build");
            return;
        }

        var headers = context.ResponseHeaders;
        headers.ContentType = type;
        headers.ContentLength = content.Length;
        headers.ContentEncoding = encoding;
        headers.Vary = string.Join(", ", headers.Vary.Append(HeaderNames.AcceptEncoding));
        // The name of an asset has the hash of its content.
        headers.CacheControl = isAsset ? "public, max-age=31536000, immutable" : "no-store";
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        if (context.Method == "HEAD")
            return;
        context.Count(content.Length);
        await content.CopyToAsync(context.Output, context.Aborted);
    }
}
