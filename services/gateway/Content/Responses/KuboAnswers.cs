using System.Text;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.Http;
using Cluster.Hosting.Workers;
using Cluster.Web.Routing;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Leaves to Kubo what needs a codec other than UnixFS: paths through such blocks, and their rendering. Thread-safe.</summary>
internal sealed class KuboAnswers(
    HolderClient client, BlockReader blocks, ContentRelay relay, Takedowns takedowns, TimeProvider timeProvider)
{
    private const int MaxErrorBytes = 1024;

    private static readonly string[] RelayedHeaders =
        ["Accept-Ranges", "Content-Disposition", "Content-Length", "Content-Range", "X-Content-Type-Options"];

    /// <summary>Sets the head of the reader's response from Kubo's. Returns whether a body follows.</summary>
    /// <exception cref="ContentException">Kubo has refused the request, as it does for a bad parameter.</exception>
    public static async Task<bool> BeginAsync(Download download, HttpResponseMessage response, string roots, TimeProvider timeProvider)
    {
        var status = (int)response.StatusCode;
        if (status is not (200 or 206 or 304))
            throw new ContentException(status >= 400 ? status : 502, await ReadErrorAsync(download, response, timeProvider));
        if (Preconditions.Evaluate(download.Context.RequestHeaders, GetSafe(response, "ETag")) is not 200 and var unmet)
            status = unmet;
        var headers = ContentHeaders.Begin(download, status, GetSafe(response, "Content-Type"), GetSafe(response, "ETag"), roots);
        foreach (var name in RelayedHeaders)
        {
            if (GetSafe(response, name) is { Length: > 0 } value)
                headers[name] = value;
        }

        // The page that describes a block changes with Kubo's version, so Kubo does not call it immutable.
        if (download.Request.IsImmutable && status != 304)
            headers.CacheControl = GetSafe(response, "Cache-Control") is { Length: > 0 } caching ? caching : "no-cache";
        return status != 304 && download.Context.Method != "HEAD";
    }

    /// <summary>Returns the CID of each segment of a path through a block that is no UnixFS, beginning with that block.</summary>
    /// <exception cref="ContentException">The path does not exist, or leads through a CID that is taken down.</exception>
    public async Task<IReadOnlyList<Cid>> ResolveAsync(Download download, ForeignRoute route)
    {
        var start = route.Entry.Cid;
        RequireHolders(download, start);
        var (_, head) = await client.OpenAsync(
            download, () => HolderClient.CreateRequest(HttpMethod.Head, start, route.Rest + "?format=raw"), true, download.Context.Aborted);
        using (head)
        {
            var cids = ParseRoots(head.GetHeader("X-Ipfs-Roots"), start)
                ?? throw new ContentException(502, $"the IPFS daemon did not resolve the path below {start}");
            await takedowns.RequireAllowedAsync(download, cids, download.Request.Path.TrimEnd('/'));
            return cids;
        }
    }

    /// <summary>Has Kubo render a block, or a path below it, in the format that the reader asks for.</summary>
    public async Task RenderAsync(Download download, Cid cid, string rest, string roots)
    {
        var context = download.Context;
        var request = download.Request;
        RequireHolders(download, cid);
        var path = request.Path.EndsWith('/') ? rest + "/" : rest;
        var createRequest = HolderClient.Forward(context, cid, path);
        var decoded = roots.Split(',').Select(static text => Cid.Parse(text))
            .SkipWhile(root => root.Multihash != cid.Multihash).Union([cid]);
        var (_, response) = await client.AskAsync(download, OpenAtAsync, context.Aborted);
        using (response)
        {
            // Kubo shows its page about a block only under a path with a final slash.
            if ((int)response.StatusCode == 301 && !request.Path.EndsWith('/'))
                ContentResponder.Redirect(download, 301, $"{request.LinkPrefix}{request.Path}/{UrlPath.FormatQuery(context.Target.Query)}");
            else if (await BeginAsync(download, response, roots, timeProvider))
                await relay.SendOnceAsync(download, response);
        }

        async Task<HttpResponseMessage> OpenAtAsync(ContentHolder holder, CancellationToken cancellationToken)
        {
            await blocks.VerifyAtAsync(holder, download, decoded, cancellationToken);
            return await client.OpenAtAsync(holder, download, createRequest(), mayBeAbsent: false, cancellationToken);
        }
    }

    /// <summary>Returns the CIDs in the header <c>X-Ipfs-Roots</c>; null unless it is well formed and begins with a given block.</summary>
    internal static List<Cid>? ParseRoots(string header, Cid start)
    {
        List<Cid> cids = [.. header.Split(',').Select(static text => Cid.TryParse(text.Trim(), out var cid, out _) ? cid : default)];
        return cids.TrueForAll(static cid => cid.IsDefined) && cids[0].Multihash == start.Multihash ? cids : null;
    }

    private static void RequireHolders(Download download, Cid cid)
    {
        if (!download.HasHolders)
            throw new ContentException(501, $"no trusted peer has all of {cid}, so it cannot be decoded: request it with ?format=raw");
    }

    // The name of a file may hold control characters, which no header can.
    private static string GetSafe(HttpResponseMessage response, string name) =>
        response.GetHeader(name) is var value && !value.Any(static letter => letter is < ' ' or '\x7f') ? value : "";

    private static async Task<string> ReadErrorAsync(Download download, HttpResponseMessage response, TimeProvider timeProvider)
    {
        using var silence = new Deadline(TransferWatch.SlowTimeout, timeProvider, download.Context.Aborted);
        try
        {
            var text = new byte[MaxErrorBytes];
            await using var body = await response.Content.ReadAsStreamAsync(silence.Token);
            var length = await body.ReadAtLeastAsync(text, text.Length, throwOnEndOfStream: false, silence.Token);
            return Encoding.UTF8.GetString(text, 0, length).Trim();
        }
        catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException)
        {
            return $"the IPFS daemon answered {(int)response.StatusCode}";
        }
    }
}
