using Cluster.Model;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Http;

/// <summary>
/// Rules for clients that get no trailers, and no response while they upload: browsers, and those behind a reverse proxy.
/// </summary>
internal static class Relays
{
    // An abort discards what the connection has not sent yet.
    private static readonly TimeSpan AbortDelay = TimeSpan.FromMilliseconds(500);

    // ipfs-cluster-ctl sends the last one together with "TE", which a proxy removes unless it passes trailers on.
    private static readonly string[] Signs = ["X-Forwarded-For", "X-Real-IP", "Forwarded", "Via", "Sec-Fetch-Site", "X-Expects-Trailers"];

    public static bool IsRelayed(RequestContext context)
    {
        IHeaderDictionary headers = context.RequestHeaders;
        return context.Protocol == "HTTP/1.0"
            || (Signs.Any(headers.ContainsKey) && !headers.TE.ToString().Contains("trailers", StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// Ends a streamed response with an error that needs no trailer: the status if possible, or else a broken connection.
    /// </summary>
    public static async ValueTask FailAsync(RequestContext context, ChunkedResponseBody body, string error)
    {
        if (!context.HasStarted)
        {
            context.ResponseHeaders.Remove("Trailer");
            await context.SendErrorAsync(500, error);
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
}
