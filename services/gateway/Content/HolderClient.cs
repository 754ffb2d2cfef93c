using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Http;
using Cluster.Model;
using Ipld;
using KuboRpc;

namespace Cluster.Gateway.Content;

/// <summary>Sends requests to the gateways of the IPFS daemons that hold a root, in turn until one delivers. Thread-safe.</summary>
internal sealed class HolderClient(HolderFinder holders, HolderConnections connections, TimeProvider timeProvider)
{
    /// <summary>The time for which a reader waits for the first whole copy of a new pin.</summary>
    public static readonly TimeSpan FirstCopyTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan FirstCopyInterval = TimeSpan.FromMilliseconds(100);
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    // Kubo redirects for other parameters and headers, so only these are passed on.
    private static readonly string[] ForwardedHeaders = ["Accept", "Range", "If-Range"];

    private static readonly string[] ForwardedParameters =
        ["format", "filename", "download", "dag-scope", "entity-bytes", "car-version", "car-order", "car-dups"];

    /// <summary>Returns a request for a CID.</summary>
    /// <param name="method">GET or HEAD.</param>
    /// <param name="cid">The CID.</param>
    /// <param name="rest">A normalized path, a query, or both.</param>
    public static HttpRequestMessage CreateRequest(HttpMethod method, Cid cid, string rest) =>
        new(method, new Uri($"http://holder/ipfs/{cid}{rest}", AsWritten)) { Headers = { Host = KuboGateway.PathHost } };

    /// <summary>Returns a source of requests with the reader's choice of format. It does not use the context again.</summary>
    public static Func<HttpRequestMessage> Forward(RequestContext context, Cid cid, string path)
    {
        var method = context.Method == "HEAD" ? HttpMethod.Head : HttpMethod.Get;
        var rest = path + FilterQuery(context.Query);
        var headers = ForwardedHeaders.Select(name => (Name: name, Value: context.RequestHeaders[name].ToString())).ToList();
        return () =>
        {
            var request = CreateRequest(method, cid, rest);
            foreach (var (name, value) in headers.Where(static header => header.Value.Length > 0))
                request.Headers.TryAddWithoutValidation(name, value);
            return request;
        };
    }

    /// <summary>Returns the parameters of the gateway specifications with a question mark before them, or nothing.</summary>
    public static string FilterQuery(GoQuery query) => string.Concat(query.Pairs
        .Where(static pair => ForwardedParameters.Contains(pair.Key)).DistinctBy(static pair => pair.Key)
        .Select(static (pair, index) => $"{(index == 0 ? '?' : '&')}{pair.Key}={GoQuery.Escape(pair.Value)}"));

    /// <summary>Returns what the first holder delivers. If a copy is still being made, it waits a little for that.</summary>
    /// <exception cref="ContentException">No holder delivers, or Kubo's denylist has the content.</exception>
    public async Task<(ContentHolder Holder, T Value)> AskAsync<T>(
        Download download, Func<ContentHolder, CancellationToken, Task<T>> attemptAsync, CancellationToken cancellationToken)
        where T : class, IDisposable
    {
        for (var started = timeProvider.GetTimestamp(); ; await Task.Delay(FirstCopyInterval, timeProvider, cancellationToken))
        {
            var (holder, value, failures) = await holders.Race.RunAsync(download.Location.Holders, attemptAsync, cancellationToken);

            // It is only to be expected that a peer without an allocation has no copy.
            var relevant = failures.Where(static failure => failure.Holder.Allocated || failure.Status != 0).ToList();
            if (holder is not null && value is not null)
            {
                var takesOver = download.InterruptedHolder is { } interrupted && interrupted.Peer != holder.Peer;
                if (takesOver || relevant.Exists(static failure => !IsPassing(failure) && !failure.Holder.Offline))
                    ContentMetrics.Failovers.Add(1);
                download.InterruptedHolder = null;
                download.WasRelayed |= !holder.Local;
                return (holder, value);
            }

            if (!relevant.Exists(IsPassing) || timeProvider.GetElapsedTime(started) >= FirstCopyTimeout)
                throw CreateError(download, relevant);
        }
    }

    /// <summary>Returns the response of a holder with a whole copy, which is needed for whatever this gateway cannot hash.</summary>
    /// <param name="download">The request.</param>
    /// <param name="createRequest">Builds the request for each holder.</param>
    /// <param name="mayBeAbsent">Whether the path may not exist. Otherwise a 404 means that the holder lacks a block.</param>
    /// <param name="cancellationToken">Cancels the wait for the headers.</param>
    /// <exception cref="ContentException">No holder delivers, or Kubo's denylist has the content.</exception>
    public Task<(ContentHolder Holder, HttpResponseMessage Value)> OpenAsync(
        Download download, Func<HttpRequestMessage> createRequest, bool mayBeAbsent, CancellationToken cancellationToken) =>
        AskAsync(download, (holder, token) => OpenAtAsync(holder, download, createRequest(), mayBeAbsent, token), cancellationToken);

    /// <summary>Makes one attempt of <see cref="OpenAsync"/>.</summary>
    /// <exception cref="HolderException">The holder does not deliver.</exception>
    public async Task<HttpResponseMessage> OpenAtAsync(
        ContentHolder holder, Download download, HttpRequestMessage request, bool mayBeAbsent, CancellationToken cancellationToken)
    {
        await RequireWholeAsync(holder, download, cancellationToken);
        var response = await SendAsync(holder, request, cancellationToken);
        var status = (int)response.StatusCode;
        if (status is not (404 or 410 or 500))
            return response;
        response.Dispose();
        throw status switch
        {
            410 => ContentException.CreateDenied(),
            404 when mayBeAbsent => new HolderException(holder, HolderFault.Damaged, "does not find the path") { Status = status },
            _ => await ExplainMissAsync(holder, download, cancellationToken),
        };
    }

    /// <summary>Returns the description of the holder's IPFS daemon; null for an older peer.</summary>
    /// <exception cref="HolderException">The holder has no whole copy, or cannot tell.</exception>
    public ValueTask<DescribeStoreResponse?> RequireWholeAsync(
        ContentHolder holder, Download download, CancellationToken cancellationToken) =>
        holders.CheckAsync(holder, download.Location.Root, connections.HasUrl(holder), cancellationToken);

    /// <summary>Does the same before a request for a CAR.</summary>
    /// <exception cref="HolderException">Also if that request might crash the holder's IPFS daemon.</exception>
    public ValueTask<DescribeStoreResponse?> RequireCarAsync(
        ContentHolder holder, Download download, CancellationToken cancellationToken) =>
        holders.CheckForCarAsync(holder, download.Location.Root, connections.HasUrl(holder), cancellationToken);

    /// <summary>Sends a request to one holder, whatever the state of its copy.</summary>
    /// <exception cref="HolderException">Its IPFS daemon cannot be reached, or is overloaded.</exception>
    public async Task<HttpResponseMessage> SendAsync(ContentHolder holder, HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            var response = await connections.SendAsync(holder, request, cancellationToken);
            if ((int)response.StatusCode is not (429 or >= 502))
                return response;
            response.Dispose();
            throw HolderException.CreateUnavailable(holder, $"its IPFS daemon answered {(int)response.StatusCode}");
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw HolderException.CreateUnavailable(holder, (error.InnerException ?? error).Message);
        }
    }

    /// <summary>Opens the body of a response.</summary>
    public Task<HolderBody> OpenBodyAsync(HttpResponseMessage response, CancellationToken cancellationToken) =>
        HolderBody.OpenAsync(response, timeProvider, cancellationToken);

    /// <summary>Returns the failure of a holder that lacks a block. If it calls its copy whole, it is asked to scrub that.</summary>
    /// <exception cref="HolderException">It has no whole copy, or cannot tell.</exception>
    public async Task<HolderException> ExplainMissAsync(ContentHolder holder, Download download, CancellationToken cancellationToken)
    {
        if (await RequireWholeAsync(holder, download, cancellationToken) is { IsCluster: true })
            return HolderException.CreateIndirect(holder);
        holders.RequestScrub(holder, download.Location.Root);
        return new(holder, HolderFault.Damaged, "cannot read a block of its copy");
    }

    private static bool IsPassing(HolderException failure) => failure.Fault is HolderFault.Incomplete or HolderFault.NoCarYet;

    private static ContentException CreateError(Download download, List<HolderException> failures)
    {
        // A holder that lacks a block also answers 404, so the path counts as absent only if all of them agree.
        if (failures.Count > 0 && failures.TrueForAll(static failure => failure.Status == 404))
            return new(404, $"{download.Request.Prefix}{download.Request.Path} does not exist");
        var reasons = string.Concat(failures.Select(static failure => "\n  " + failure.Describe()));
        return new(503, $"no peer can deliver a whole copy of {download.Root} at the moment: try again later{reasons}")
        {
            HasIndirectHolder = failures.Exists(static failure => failure.Fault == HolderFault.Indirect),
            HasHolderWithoutCar = failures.Exists(static failure => failure.Fault is HolderFault.NoCar or HolderFault.NoCarYet),
        };
    }
}
