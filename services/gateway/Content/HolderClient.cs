using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Http;
using Ipld;

namespace Cluster.Gateway.Content;

/// <summary>An admitted request, with what is needed to send it to any holder.</summary>
internal sealed record Download(RequestContext Context, ContentRequest Request, ContentLocation Location)
{
    public Cid Root { get; } = Location.Root.ToCid();
}

/// <summary>Sends a reader's request to the IPFS daemon of the first holder that has a whole copy. Thread-safe.</summary>
internal sealed class HolderClient(HolderFinder holders, HolderConnections connections)
{
    private const int MaxErrorBytes = 256 * 1024;

    private static readonly string[] ForwardedHeaders = ["Accept", "Range", "If-Range", "If-None-Match", "Cache-Control", "Service-Worker"];
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>Asks for the response to the reader's request.</summary>
    public Task<RaceResult<HttpResponseMessage>> OpenAsync(Download download, TimeSpan timeout) => holders.Race.RunAsync(
        download.Location.Holders,
        timeout,
        (holder, cancellationToken) => SendAsync(holder, download, CreateRequest(download, ForwardedHeaders), cancellationToken),
        download.Context.Aborted);

    /// <summary>Asks for the rest of a file, which must still have the same ETag.</summary>
    public Task<RaceResult<HttpResponseMessage>> ResumeAsync(Download download, string etag, (long First, long Last) rest, TimeSpan timeout)
    {
        return holders.Race.RunAsync(download.Location.Holders, timeout, ResumeAtAsync, download.Context.Aborted);

        async Task<HttpResponseMessage> ResumeAtAsync(ContentHolder holder, CancellationToken cancellationToken)
        {
            var request = CreateRequest(download, ["Accept"]);
            request.Headers.Range = new(rest.First, rest.Last);
            request.Headers.TryAddWithoutValidation("If-Range", etag);
            var response = await SendAsync(holder, download, request, cancellationToken);
            if (response.GetHeader("ETag") == etag && ResponseRules.GetResumableRange(response) == rest)
                return response;
            response.Dispose();
            throw new HolderException(holder, HolderFault.Damaged, "did not send the rest of the file");
        }
    }

    /// <summary>Builds the request before the first await of an attempt, which may outlive the reader's context.</summary>
    private static HttpRequestMessage CreateRequest(Download download, string[] headers)
    {
        var context = download.Context;
        var (host, path, _) = download.Request.ToUpstream(download.Root);
        var url = new Uri($"http://holder{path}{UpstreamTarget.FilterQuery(context.Query)}", AsWritten);
        var request = new HttpRequestMessage(context.Method == "HEAD" ? HttpMethod.Head : HttpMethod.Get, url);
        request.Headers.TryAddWithoutValidation("Host", host);
        foreach (var name in headers)
        {
            if (context.RequestHeaders[name] is { Count: > 0 } values)
                request.Headers.TryAddWithoutValidation(name, values.ToString());
        }

        return request;
    }

    private async Task<HttpResponseMessage> SendAsync(
        ContentHolder holder, Download download, HttpRequestMessage request, CancellationToken cancellationToken)
    {
        await holders.CheckAsync(holder, download.Location.Root, connections.HasUrl(holder), cancellationToken);
        try
        {
            var response = await connections.SendAsync(holder, request, cancellationToken);

            // An error with an ETag is a page that the site has chosen.
            if ((int)response.StatusCode is 404 or 429 or (>= 500 and not 501) && response.GetHeader("ETag").Length == 0)
                await CheckErrorAsync(holder, download, response, cancellationToken);
            return response;
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw HolderException.CreateUnavailable(holder, (error.InnerException ?? error).Message);
        }
    }

    /// <summary>Reads an error into memory, and throws unless every other holder would give the same one.</summary>
    private async Task CheckErrorAsync(
        ContentHolder holder, Download download, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var status = (int)response.StatusCode;
        await response.Content.LoadIntoBufferAsync(MaxErrorBytes, cancellationToken);
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        if (status is not (404 or 500))
            throw HolderException.CreateUnavailable(holder, $"its IPFS daemon answered {status}");
        if (status == 404 ? !ResponseRules.ReportsMissingBlock(text) : ResponseRules.ReportsBadRedirects(text))
            return;
        holders.RequestScrub(holder, download.Location.Root);
        throw status == 404
            ? new HolderException(holder, HolderFault.Damaged, "lacks a block of its copy")
            : new HolderException(holder, HolderFault.ServerError, "failed to read its copy") { Response = response };
    }
}
