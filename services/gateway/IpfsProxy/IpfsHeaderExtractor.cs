using System.Net;
using Cluster.Gateway.Http;
using Cluster.Hosting.Workers;
using Cluster.Model.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>Makes responses of the proxy look like the IPFS daemon's: copies its CORS and configured headers, and refuses the clients that
/// it refuses. Thread-safe.</summary>
internal sealed class IpfsHeaderExtractor(IpfsRpcClient daemon, IpfsProxySection section, TimeProvider timeProvider, ILogger logger)
{
    // The daemon answers these requests without any work; one that hangs must not stop the cluster's commands for long.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private const int MaxRefusalBytes = 64 * 1024;
    private const string ServerName = "ipfs-cluster/ipfsproxy/1.1.6";

    private static readonly string[] CorsHeaders = ["Access-Control-Allow-Origin", "Vary", "Access-Control-Allow-Credentials"];

    // By these the daemon decides whom it serves.
    private static readonly string[] ClientHeaders = ["Origin", "Referer", "Authorization"];

    private readonly string[] rememberedNames = ["Access-Control-Expose-Headers", .. section.ExtractHeadersExtra];
    private volatile Remembered? remembered;

    /// <summary>Headers of the daemon that are copied to every response, and whether it serves clients without credentials.</summary>
    private sealed record Remembered(List<KeyValuePair<string, StringValues>> Headers, bool IsOpen, long Timestamp);

    /// <summary>Sets the headers of a response that the cluster gives instead of the daemon.</summary>
    /// <returns>False if the daemon refuses the client; the refusal is sent then.</returns>
    public async ValueTask<bool> PrepareAsync(RequestContext exchange)
    {
        exchange.ResponseHeaders.Server = ServerName;
        using var limit = new Deadline(RequestTimeout, timeProvider, exchange.Aborted);
        Task cors = CopyCorsHeadersAsync(exchange, limit.Token);
        Remembered? known = await GetRememberedAsync(limit.Token);
        await cors;
        exchange.Aborted.ThrowIfCancellationRequested();
        foreach ((string name, StringValues values) in known?.Headers ?? []) exchange.ResponseHeaders[name] = values;
        // Images and links send no origin for the IPFS daemon to judge, and the cluster's commands accept GET.
        if (WebPagePolicy.IsCrossOrigin(exchange.RequestHeaders) && exchange.RequestHeaders.Origin.Count == 0)
            throw new ProxyException(403, "a foreign web page must send an origin that the IPFS daemon allows");
        return !NeedsCheck(exchange, known) || await IsServedAsync(exchange, limit.Token);
    }

    private static bool NeedsCheck(RequestContext exchange, Remembered? known) =>
        known is { IsOpen: false } || IsBrowser(exchange) || (exchange.User is null && exchange.RequestHeaders.Authorization.Count > 0);

    private static bool IsBrowser(RequestContext exchange) =>
        exchange.RequestHeaders.Origin.Count > 0 || exchange.RequestHeaders.Referer.Count > 0 ||
        exchange.RequestHeaders.UserAgent.ToString().StartsWith("Mozilla", StringComparison.Ordinal);

    private async Task CopyCorsHeadersAsync(RequestContext exchange, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Options, daemon.GetUri(exchange.Target.RawPath));
        request.Headers.TryAddWithoutValidation("Access-Control-Request-Method", exchange.Method);
        if (exchange.RequestHeaders.Origin.Count > 0) request.Headers.TryAddWithoutValidation("Origin", exchange.RequestHeaders.Origin.AsEnumerable());
        using HttpResponseMessage? response = await TrySendAsync(request, cancellationToken);
        if (response is null) return;
        foreach (string name in CorsHeaders)
            if (response.Headers.NonValidated.TryGetValues(name, out var values)) exchange.ResponseHeaders[name] = values.ToArray();
    }

    /// <summary>Headers that hardly change are requested once per <c>extract_headers_ttl</c>. Old ones are used while the daemon is down.</summary>
    private async ValueTask<Remembered?> GetRememberedAsync(CancellationToken cancellationToken)
    {
        Remembered? known = remembered;
        TimeSpan ttl = section.ExtractHeadersTtl.ToTimeSpan();
        if (known is { IsOpen: true } && (ttl == TimeSpan.Zero || timeProvider.GetElapsedTime(known.Timestamp) < ttl)) return known;
        using HttpRequestMessage request = CreateProbe();
        using HttpResponseMessage? response = await TrySendAsync(request, cancellationToken);
        if (response is null) return known;
        var headers = new List<KeyValuePair<string, StringValues>>();
        foreach (string name in rememberedNames)
        {
            if (response.Headers.NonValidated.TryGetValues(name, out var values) || response.Content.Headers.NonValidated.TryGetValues(name, out values))
                headers.Add(new(name, values.ToArray()));
        }

        return remembered = new Remembered(headers, !IsRefusal(response), timeProvider.GetTimestamp());
    }

    /// <summary>Asks the daemon whether it would serve the client, with a harmless command and the client's own headers. The command itself
    /// is tried with HEAD, which the daemon never executes: credentials may be limited to certain commands.</summary>
    private async ValueTask<bool> IsServedAsync(RequestContext exchange, CancellationToken cancellationToken)
    {
        using HttpRequestMessage probe = CreateProbe();
        using HttpResponseMessage? response = await TrySendAsync(WithClientHeaders(probe, exchange), cancellationToken);
        if (response is null)
        {
            // Only the IPFS daemon knows whether a web page may do this. Other clients are served, as the cluster does not need the daemon.
            if (!IsBrowser(exchange) && remembered is not { IsOpen: false }) return true;
            await ProxyResponses.SendErrorAsync(exchange, 502, "the IPFS daemon cannot be asked whether it allows this client");
            return false;
        }

        if (IsRefusal(response))
        {
            await SendRefusalAsync(exchange, response, cancellationToken);
            return false;
        }

        if (exchange.User is not null || exchange.RequestHeaders.Authorization.Count == 0) return true;
        using var attempt = new HttpRequestMessage(HttpMethod.Head, daemon.GetUri(exchange.Target.RawPath));
        using HttpResponseMessage? permission = await TrySendAsync(WithClientHeaders(attempt, exchange), cancellationToken);
        if (permission is null || !IsRefusal(permission)) return true;
        exchange.ResponseHeaders.ContentType = "text/plain; charset=utf-8";
        await exchange.AnswerTextAsync((int)permission.StatusCode, "text/plain; charset=utf-8", "403 - Forbidden\n");
        return false;
    }

    private HttpRequestMessage CreateProbe() => new(HttpMethod.Post, daemon.GetUri(section.ExtractHeadersPath));

    private static HttpRequestMessage WithClientHeaders(HttpRequestMessage request, RequestContext exchange)
    {
        foreach (string name in ClientHeaders)
        {
            if (name == "Authorization" && exchange.User is not null) continue;
            if (exchange.RequestHeaders.TryGetValue(name, out StringValues values)) request.Headers.TryAddWithoutValidation(name, values.AsEnumerable());
        }

        request.Headers.TryAddWithoutValidation("User-Agent", exchange.RequestHeaders.UserAgent.ToString());
        return request;
    }

    private static bool IsRefusal(HttpResponseMessage response) => response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized;

    private static async ValueTask SendRefusalAsync(RequestContext exchange, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        using var text = new PooledBufferWriter();
        using (Stream body = await response.Content.ReadAsStreamAsync(cancellationToken))
        {
            int read;
            while (text.Length < MaxRefusalBytes && (read = await body.ReadAsync(text.GetMemory(4096), cancellationToken)) > 0) text.Advance(read);
        }

        if (response.Headers.NonValidated.TryGetValues("WWW-Authenticate", out var challenges)) exchange.ResponseHeaders.WWWAuthenticate = challenges.ToArray();
        await exchange.SendAsync((int)response.StatusCode, response.Content.Headers.ContentType?.ToString() ?? "text/plain; charset=utf-8", text);
    }

    private async Task<HttpResponseMessage?> TrySendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await daemon.Http.SendAsync(request, cancellationToken);
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            GatewayLog.HeaderExtractionFailed(logger, error.Message);
            return null;
        }
    }
}
