using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Model;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Http;

/// <summary>
/// Rules for clients that may not read trailers: those behind a reverse proxy, and all that are not known to, such as curl and browsers.
/// </summary>
internal static class Relays
{
    // An abort discards what the connection has not sent yet.
    private static readonly TimeSpan AbortDelay = TimeSpan.FromMilliseconds(500);

    // ipfs-cluster-ctl sends the last one together with "TE", which a proxy removes unless it passes trailers on.
    private static readonly string[] Signs =
    [
        "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP", "Forwarded", "Via", "Sec-Fetch-Site", "X-Expects-Trailers",
    ];

    // These clients read trailers without announcing it.
    private static readonly string[] TrailerReaders = ["go-", "ipfs-cluster-ctl/"];

    public static bool MayMissTrailers(RequestContext context)
    {
        IHeaderDictionary headers = context.RequestHeaders;
        if (context.Protocol == "HTTP/1.0")
            return true;
        if (headers.TE.ToString().Contains("trailers", StringComparison.OrdinalIgnoreCase))
            return false;

        // v1.1.6 has no keys, so no client with one relies on its trailers.
        return CurrentCaller.Value is { Role: not Contracts.V1.Role.Unspecified }
            || Signs.Any(headers.ContainsKey) || IsUnknownAgent(headers);
    }

    /// <summary>
    /// Ends a streamed response with an error that needs no trailer: the status if possible, or else a broken connection.
    /// </summary>
    public static async ValueTask FailAsync(RequestContext context, ChunkedResponseBody body, string error)
    {
        if (!context.HasStarted)
        {
            context.ResponseHeaders.Remove("Trailer");
            await context.SendErrorAsync(context.Cause.IsDenial() ? 403 : 500, error);
            return;
        }

        if (context.ResponseHeaders.ContentType == "application/json")
        {
            // A string, because clients would decode any object as one more item.
            var json = new GoJsonWriter(body.Buffer);
            json.String(error);
            json.Raw((byte)'\n');
            json.Flush();
        }

        await body.FlushAsync(context.Aborted);
        await Task.Delay(AbortDelay, context.Time, context.Aborted);
        context.Abort();
    }

    /// <summary>A request without the header may come from the tracker of an upper cluster, which reads trailers.</summary>
    private static bool IsUnknownAgent(IHeaderDictionary headers) => headers.UserAgent is [{ Length: > 0 } agent, ..]
        && !TrailerReaders.Any(reader => agent.StartsWith(reader, StringComparison.OrdinalIgnoreCase));
}
