using System.Net;
using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Web;
using Cluster.Web.Routing;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Finds the media type of a file by its name, or else asks Kubo, which examines the content. Thread-safe.</summary>
internal sealed class FileTypes(HolderClient client, FileBodies bodies, ContentCache cache, TimeProvider timeProvider)
{
    private const string Utf8 = "; charset=utf-8";

    private readonly SharedReads<string> _reads = new(timeProvider);

    /// <summary>Returns whether a type is text or WebAssembly. Other formats are compressed already.</summary>
    public static bool IsCompressible(string type) => type.StartsWith("text/", StringComparison.Ordinal)
        || type is "application/json" or "application/xml" or "application/wasm"
        || type.EndsWith("+json", StringComparison.Ordinal) || type.EndsWith("+xml", StringComparison.Ordinal);

    /// <summary>Returns the type of a file that is sent under some name.</summary>
    public async ValueTask<string> GetAsync(Download download, SiteEntry file, string name)
    {
        if (file.Node!.IsSymbolicLink)
            return "inode/symlink";
        var isWeb = download.Style == SiteStyle.Web;

        // Kubo leaves the character set of a page to the page, and existing links rely on that.
        if (ExtensionTypes.Find(name) is { } listed)
            return !isWeb && listed.StartsWith("text/html", StringComparison.Ordinal) ? "text/html" : AddCharset(listed);
        if (isWeb && Path.HasExtension(name))
            return MediaTypes.Binary;
        var key = new CacheKey(file.Cid, CacheForm.MediaType);
        if (!cache.TryGet<string>(key, out var type))
            type = await ExamineAsync(download, file, key);
        return isWeb ? AddCharset(type) : type;
    }

    private static string AddCharset(string type) =>
        type.StartsWith("text/", StringComparison.Ordinal) && !type.Contains(';') ? type + Utf8 : type;

    private Task<string> ExamineAsync(Download download, SiteEntry file, CacheKey key) =>
        download.ReadWithFallbackAsync(() => AskAsync(download, file, key));

    /// <summary>Kubo is not told the name, because it would look the extension up in a table of its machine.</summary>
    private Task<string> AskAsync(Download download, SiteEntry file, CacheKey key) => _reads.RunAsync(key, download, async token =>
    {
        if (!download.HasHolders)
            return MediaTypes.Guess((await bodies.ReadStartAsync(download, file, MediaTypes.SampleLength, token)).Span);
        var (_, head) = await client.AskAsync(download, AskAtAsync, token);
        using (head)
        {
            var type = head.GetHeader("Content-Type") is { Length: > 0 } given ? given : MediaTypes.Binary;
            cache.Add(key, type, 2 * type.Length);
            return type;
        }

        // A holder that can answer has the start of the file, so it is asked about its copy only if it fails.
        async Task<HttpResponseMessage> AskAtAsync(Contracts.V1.ContentHolder holder, CancellationToken cancellationToken)
        {
            var response = await client.SendAsync(holder, HolderClient.CreateRequest(HttpMethod.Head, file.Cid, ""), cancellationToken);
            if (response.StatusCode == HttpStatusCode.OK)
                return response;
            response.Dispose();
            if (response.StatusCode == HttpStatusCode.Gone)
                throw ContentException.CreateDenied();
            throw await client.ExplainMissAsync(holder, download, cancellationToken);
        }
    });
}
