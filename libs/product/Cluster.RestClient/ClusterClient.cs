using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.RestClient;

/// <summary>Settings of a <see cref="ClusterClient"/>.</summary>
public sealed record ClusterClientOptions
{
    /// <summary>User and password; null for none.</summary>
    public (string User, string Password)? Credentials { get; init; }

    /// <summary>A bearer token, which is sent if there are no credentials; empty for none.</summary>
    public string Key { get; init; } = string.Empty;

    /// <summary>For a whole request; null for none.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Receives the log messages of v1.1.6's client: whether it is an error (else debug), and the text.</summary>
    public Action<bool, string>? Log { get; init; }
}

/// <summary>
/// A client of the REST API. For every request the endpoints are tried in order until there is a response. All methods throw
/// <see cref="ClusterApiException"/>.
/// </summary>
public sealed partial class ClusterClient
{
    private readonly IReadOnlyList<RestEndpoint> _endpoints;
    private readonly ClusterClientOptions _options;

    public ClusterClient(IReadOnlyList<RestEndpoint> endpoints, ClusterClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        if (endpoints.Count == 0)
            throw new ArgumentException("at least one endpoint is needed", nameof(endpoints));
        _endpoints = endpoints;
        _options = options;
    }

    /// <summary>The endpoints, in the order in which they are tried.</summary>
    public IReadOnlyList<RestEndpoint> Endpoints => _endpoints;

    public Task<PeerInfo> IdAsync(CancellationToken cancel) => ReadAsync("GET", "/id", ApiJsonReader.ReadPeerInfo, cancel);

    public Task<string> VersionAsync(CancellationToken cancel) => ReadAsync("GET", "/version", ReadVersion, cancel);

    public IAsyncEnumerable<PeerInfo> PeersAsync(CancellationToken cancel) => StreamAsync("GET", "/peers", ApiJsonReader.ReadPeerInfo, cancel);

    public Task RemovePeerAsync(PeerId peer, CancellationToken cancel, bool force = false) =>
        ReadAsync<object?>("DELETE", "/peers/" + peer + (force ? "?force=true" : ""), _ => null, cancel);

    /// <summary>Pins a path, which may be a bare CID.</summary>
    /// <exception cref="InvalidRequestException">It is no path.</exception>
    public Task<Pin> PinPathAsync(
        string path, PinOptions options, CancellationToken cancel, Action<Contracts.Api.V1.ExistingPin>? onExistingPin = null)
    {
        var target = $"/pins{ContentPath.Normalize(path)}?{PinOptionsQuery.ToQuery(options)}";
        return ReadAsync(new HttpRequest("POST", target) { OnExistingPin = onExistingPin }, ApiJsonReader.ReadPin, cancel);
    }

    /// <summary>
    /// Unpins a path. Returns the pin, and the users with the role <c>pin</c> who have lost its content. If only the administrator's own
    /// pin has ended, it also returns who still keeps the content.
    /// </summary>
    public Task<(Pin Pin, string[] Owners, Contracts.Api.V1.OtherParties? Remaining)> UnpinPathAsync(
        string path, CancellationToken cancel, bool force = false) =>
        ReadAsync("DELETE", "/pins" + ContentPath.Normalize(path) + (force ? "?force=true" : ""), ReadUnpinned, cancel);

    private static (Pin, string[], Contracts.Api.V1.OtherParties?) ReadUnpinned(JsonElement json) => (
        ApiJsonReader.ReadPin(json),
        ReadNames(json, "owners"),
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty("remaining", out var remaining)
            ? new() { Owners = { ReadNames(remaining, "owners") }, Sites = { ReadNames(remaining, "sites") } }
            : null);

    private static string[] ReadNames(JsonElement json, string key) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(key, out var names) && names.ValueKind == JsonValueKind.Array
            ? [.. names.EnumerateArray().Select(name => name.ToString())]
            : [];

    public IAsyncEnumerable<Pin> AllocationsAsync(PinType filter, CancellationToken cancel)
    {
        var names = filter == PinType.All
            ? "all"
            : string.Join(',', new[] { PinType.Data, PinType.Meta, PinType.ClusterDag, PinType.Shard }.Where(t => filter.HasFlag(t)).Select(t => t.ToText()));
        return StreamAsync("GET", "/allocations?filter=" + GoQuery.Escape(names), ApiJsonReader.ReadPin, cancel);
    }

    public Task<Pin> AllocationAsync(Cid cid, CancellationToken cancel) => ReadAsync("GET", $"/allocations/{cid}", ApiJsonReader.ReadPin, cancel);

    public Task<GlobalPinInfo> StatusAsync(Cid cid, bool local, CancellationToken cancel) =>
        ReadAsync("GET", $"/pins/{cid}?local={Text(local)}", ApiJsonReader.ReadGlobalPinInfo, cancel);

    public IAsyncEnumerable<GlobalPinInfo> StatusAsync(IReadOnlyList<Cid> cids, bool local, CancellationToken cancel) =>
        StreamAsync("GET", $"/pins?local={Text(local)}&filter=&cids={string.Join(',', cids)}", ApiJsonReader.ReadGlobalPinInfo, cancel);

    /// <summary>All statuses that pass the filter; <see cref="TrackerStatus.Undefined"/> lets all pass.</summary>
    public IAsyncEnumerable<GlobalPinInfo> StatusAllAsync(TrackerStatus filter, bool local, CancellationToken cancel)
    {
        return StreamAsync("GET", $"/pins?local={Text(local)}&filter={GoQuery.Escape(filter.ToFilterText())}&cids=", ApiJsonReader.ReadGlobalPinInfo, cancel);
    }

    public Task<GlobalPinInfo> RecoverAsync(Cid cid, bool local, CancellationToken cancel) =>
        ReadAsync("POST", $"/pins/{cid}/recover?local={Text(local)}", ApiJsonReader.ReadGlobalPinInfo, cancel);

    public IAsyncEnumerable<GlobalPinInfo> RecoverAllAsync(bool local, CancellationToken cancel) =>
        StreamAsync("POST", "/pins/recover?local=" + Text(local), ApiJsonReader.ReadGlobalPinInfo, cancel);

    public Task<ConnectGraph> GraphAsync(CancellationToken cancel) => ReadAsync("GET", "/health/graph", ApiJsonReader.ReadConnectGraph, cancel);

    public Task<IReadOnlyList<Alert>> AlertsAsync(CancellationToken cancel) =>
        ReadAsync("GET", "/health/alerts", json => ReadList(json, ApiJsonReader.ReadAlert), cancel);

    public Task<IReadOnlyDictionary<string, BandwidthStats>?> BandwidthAsync(CancellationToken cancel) =>
        ReadAsync("GET", "/health/bandwidth", ApiJsonReader.ReadBandwidth, cancel);

    public Task<IReadOnlyList<string>> MetricNamesAsync(CancellationToken cancel) =>
        ReadAsync("GET", "/monitor/metrics", json => ReadList(json, item => item.GetString() ?? string.Empty), cancel);

    public Task<IReadOnlyList<Metric>> MetricsAsync(string name, CancellationToken cancel) =>
        ReadAsync("GET", "/monitor/metrics/" + name, json => ReadList(json, ApiJsonReader.ReadMetric), cancel);

    public Task<GlobalRepoGc> CollectGarbageAsync(bool local, CancellationToken cancel) =>
        ReadAsync("POST", "/ipfs/gc?local=" + Text(local), ApiJsonReader.ReadGlobalRepoGc, cancel);

    /// <summary>Adds files; output objects are returned while the files are being sent.</summary>
    /// <param name="parameters">All query parameters.</param>
    /// <param name="upload">The multipart body.</param>
    /// <param name="cancel">Cancels the upload.</param>
    public IAsyncEnumerable<AddedOutput> AddAsync(GoQuery parameters, MultipartUpload upload, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(upload);
        return StreamAsync(
            new HttpRequest("POST", "/add?" + parameters)
            {
                Body = upload.WriteAsync,
                ContentType = upload.ContentType,
                OnSingleCopy = upload.OnSingleCopy,
                OnExistingPin = upload.OnExistingPin,
            },
            ApiJsonReader.ReadAddedOutput,
            cancel);
    }

    /// <summary>Sends a piece or a delta, and returns the peers that have received it.</summary>
    /// <param name="parameters">All query parameters.</param>
    /// <param name="upload">The body, whose parts can be read again for another endpoint.</param>
    /// <param name="cancel">Cancels the upload.</param>
    internal Task<IReadOnlyList<PeerId>?> AddPartAsync(GoQuery parameters, MultipartUpload upload, CancellationToken cancel) => ReadAsync(
        new HttpRequest("POST", "/add?" + parameters)
        {
            Body = upload.WriteAsync,
            ContentType = upload.ContentType,
            IsBodyRepeatable = true,
            OnSingleCopy = upload.OnSingleCopy,
            OnExistingPin = upload.OnExistingPin,
        },
        static json => ReadList(json, ApiJsonReader.ReadAddedOutput) is [var root]
            ? root.Allocations
            : throw new FormatException("the response does not name one root"),
        cancel);

    private static string Text(bool value) => value ? "true" : "false";

    private static string ReadVersion(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty("version", out var version) && version.ValueKind == JsonValueKind.String
            ? version.GetString()!
            : json.ValueKind == JsonValueKind.Object ? string.Empty : throw new FormatException("json: cannot unmarshal into Go value of type api.Version");

    private static IReadOnlyList<T> ReadList<T>(JsonElement json, Func<JsonElement, T> read) => json.ValueKind switch
    {
        JsonValueKind.Array => [.. json.EnumerateArray().Select(read)],
        JsonValueKind.Null => [],
        _ => throw new FormatException("json: cannot unmarshal " + json.ValueKind.ToString().ToLowerInvariant() + " into a list"),
    };

    /// <summary>Requests one JSON document, which is valid while <paramref name="read"/> runs.</summary>
    public Task<T> ReadAsync<T>(string method, string target, Func<JsonElement, T> read, CancellationToken cancel) =>
        ReadAsync(new HttpRequest(method, target), read, cancel);

    private async Task<T> ReadAsync<T>(HttpRequest request, Func<JsonElement, T> read, CancellationToken cancel)
    {
        return await TryEndpointsAsync(request, async (endpoint, token) =>
        {
            await using var response = await SendAsync(endpoint, request, token);
            var body = response.Status is 202 or 204 ? [] : await BodyAsync(endpoint, request, response, token);
            Debug("Response body: " + Encoding.UTF8.GetString(body));
            if (response.Status is 202 or 204)
                return default!;
            if (response.Status >= 400)
                throw ErrorOf(request, response, body);
            Report(request, response);
            try
            {
                using var json = GoJsonSyntax.Parse(body);
                return read(json.RootElement);
            }
            catch (FormatException e)
            {
                throw new ClusterApiException(new ApiError(response.Status, e.Message), e) { Failure = GetFailure(response) };
            }
        }, cancel);
    }

    /// <summary>Requests a stream of JSON documents, each valid while <paramref name="read"/> runs.</summary>
    public IAsyncEnumerable<T> StreamAsync<T>(string method, string target, Func<JsonElement, T> read, CancellationToken cancel) =>
        StreamAsync(new HttpRequest(method, target), read, cancel);

    private async IAsyncEnumerable<T> StreamAsync<T>(
        HttpRequest request, Func<JsonElement, T> read, [EnumeratorCancellation] CancellationToken cancel)
    {
        using var limited = WithTimeout(cancel);
        var response = await OpenAsync(request, cancel);
        await using (response)
        {
            if (response.Status is 202 or 204)
                yield break;
            if (response.Status != 200)
                throw new ClusterApiException(new ApiError(response.Status, "expected streaming response with code 200/204"));
            await using var documents = JsonDocumentReader.ReadAsync(response.Body, limited.Token).GetAsyncEnumerator(limited.Token);
            while (true)
            {
                T item;
                try
                {
                    if (!await documents.MoveNextAsync())
                        break;
                    using var json = GoJsonSyntax.Parse(documents.Current);
                    // The form of an error where trailers are dropped.
                    if (json.RootElement.ValueKind == JsonValueKind.String)
                        throw CreateStreamError(json.RootElement.GetString()!, causeName: null);
                    item = read(json.RootElement);
                }
                catch (Exception e) when (e is IOException or FormatException or OperationCanceledException && !cancel.IsCancellationRequested)
                {
                    throw new ClusterApiException(new ApiError(500, e is OperationCanceledException ? "context deadline exceeded" : e.Message), e)
                    {
                        Failure = GetFailure(response),
                    };
                }

                yield return item;
            }

            var errors = response.Body.Trailers.Where(t => t.Name.Equals("X-Stream-Error", StringComparison.OrdinalIgnoreCase) && t.Value.Length > 0);
            if (string.Join("; ", errors.Select(t => t.Value)) is { Length: > 0 } error)
                throw CreateStreamError(error, response.Body.Trailers.Find(t => t.Name.Equals(ErrorCauses.Header, StringComparison.OrdinalIgnoreCase)).Value);
            Report(request, response);
        }
    }

    private static void Report(HttpRequest request, HttpResponse response)
    {
        if (response.Header(SecondCopies.Header).Length > 0
            || response.Body.Trailers.Exists(static t => t.Name.Equals(SecondCopies.Header, StringComparison.OrdinalIgnoreCase)))
        {
            request.OnSingleCopy?.Invoke();
        }

        var existing = response.Headers.Concat(response.Body.Trailers)
            .Where(static header => header.Name.Equals(ExistingPins.Header, StringComparison.OrdinalIgnoreCase));
        foreach (var pin in ExistingPins.FromHeaders(existing.Select(static header => header.Value)))
            request.OnExistingPin?.Invoke(pin);
    }

    /// <summary>Returns a successful response whose body is still to be read.</summary>
    private Task<HttpResponse> OpenAsync(HttpRequest request, CancellationToken cancel) =>
        TryEndpointsAsync(request, async (endpoint, token) =>
        {
            var answer = await SendAsync(endpoint, request, token);
            if (answer.Status < 400)
                return answer;
            await using (answer)
                throw ErrorOf(request, answer, await BodyAsync(endpoint, request, answer, token));
        }, cancel);

    private async Task<T> TryEndpointsAsync<T>(HttpRequest request, Func<RestEndpoint, CancellationToken, Task<T>> attempt, CancellationToken cancel)
    {
        using var limited = WithTimeout(cancel);
        for (var i = 0; ; i++)
        {
            Debug($"retrying {i + 1} times");
            try
            {
                Debug($"{request.Method}: {UrlOf(_endpoints[i], request)}");
                return await attempt(_endpoints[i], limited.Token);
            }
            catch (ClusterApiException e) when (e.Error.Code == 0 && i + 1 < _endpoints.Count && (request.Body is null || request.IsBodyRepeatable))
            {
                // No response: try the next endpoint.
            }
            catch (ClusterApiException e) when (e.Error.Code == 0)
            {
                _options.Log?.Invoke(true, $"reached maximum number of retries without success, retries: {_endpoints.Count}");
                throw;
            }
            catch (OperationCanceledException e) when (!cancel.IsCancellationRequested)
            {
                _options.Log?.Invoke(true, $"reached maximum number of retries without success, retries: {_endpoints.Count}");
                var message = $"{request.Verb} \"{UrlOf(_endpoints[i], request)}\": "
                    + "context deadline exceeded (Client.Timeout exceeded while awaiting headers)";
                throw new ClusterApiException(new ApiError(0, message), e) { Failure = RequestFailure.TimedOut };
            }
        }
    }

    private async Task<HttpResponse> SendAsync(RestEndpoint endpoint, HttpRequest request, CancellationToken cancel)
    {
        var headers = _options.Credentials is { User.Length: > 0 } credentials
            ? new[] { ("Authorization", "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{credentials.User}:{credentials.Password}"))) }
            : _options.Key.Length > 0 ? [("Authorization", "Bearer " + _options.Key)] : [];
        try
        {
            return await HttpSender.SendAsync(endpoint, request with { Headers = headers }, isDownload: false, cancel);
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException)
        {
            throw new ClusterApiException(new ApiError(0, $"{request.Verb} \"{UrlOf(endpoint, request)}\": {e.Message}"), e)
            {
                Failure = (e as ConnectException)?.Failure ?? RequestFailure.None,
            };
        }
    }

    private static async Task<byte[]> BodyAsync(RestEndpoint endpoint, HttpRequest request, HttpResponse response, CancellationToken cancel)
    {
        try
        {
            return await response.Body.ReadAllAsync(cancel);
        }
        catch (IOException e)
        {
            throw new ClusterApiException(new ApiError(0, $"{request.Verb} \"{UrlOf(endpoint, request)}\": {e.Message}"), e);
        }
    }

    // The body decides: its code counts, not the status line's. What is no JSON is shown as it is.
    private static ClusterApiException ErrorOf(HttpRequest request, HttpResponse response, byte[] body)
    {
        var status = response.Status;

        // Servers send these before any handler runs, without an explanation. The options of a pin travel in the request line.
        if (status is 414 or 431)
        {
            return new ClusterApiException(new ApiError(
                status,
                (status == 414 ? "414 URI Too Long" : "431 Request Header Fields Too Large")
                + ": send less metadata or fewer CIDs, or raise api.restapi.max_header_bytes on the peer"));
        }

        try
        {
            using var json = GoJsonSyntax.Parse(body);
            var error = ApiJsonReader.ReadApiError(json.RootElement);
            var cause = ErrorCauses.Resolve(response.Header(ErrorCauses.Header), error.Message);
            return new ClusterApiException(KeepFormerCode(request, ExplainUnknownCall(request, error, cause)))
            {
                Cause = cause,
                Failure = error is { Code: 0, Message: "" } ? RequestFailure.OtherServer : RequestFailure.None,
            };
        }
        catch (FormatException)
        {
            return new ClusterApiException(new ApiError(status, Encoding.UTF8.GetString(body)))
            {
                // A reverse proxy before the API reports its own errors as pages too, but with other statuses.
                Failure = status == 404 ? RequestFailure.OtherServer : RequestFailure.None,
            };
        }
    }

    private static RequestFailure GetFailure(HttpResponse unreadable) =>
        unreadable.Header("Content-Type").StartsWith("text/html", StringComparison.OrdinalIgnoreCase) ? RequestFailure.OtherServer : RequestFailure.None;

    /// <summary>Returns the error of a stream, whose status 200 was sent before it failed. v1.1.6 has no denials, and reports all with 500.</summary>
    private static ClusterApiException CreateStreamError(string message, string? causeName)
    {
        var cause = ErrorCauses.Resolve(causeName, message);
        return new(new ApiError(cause.IsDenial() ? 403 : 500, message)) { Cause = cause };
    }

    // v1.1.6 rejects these writes with 500, and the scripts that read the output of ipfs-cluster-ctl know that code.
    private static ApiError KeepFormerCode(HttpRequest request, ApiError error) =>
        error.Code is 400 or 409 && request.Method != "GET" && request.Target.Split('/') is ["", "pins" or "peers", _, ..]
            ? error with { Code = 500 }
            : error;

    private static string UrlOf(RestEndpoint endpoint, HttpRequest request) => $"{endpoint.Scheme}://{endpoint.Authority}{endpoint.BasePath}{request.Target}";

    private CancellationTokenSource WithTimeout(CancellationToken cancel)
    {
        var limited = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        // Timers accept at most about 49 days.
        if (_options.Timeout is { } timeout && timeout < TimeSpan.FromDays(40))
            limited.CancelAfter(timeout);
        return limited;
    }

    private void Debug(string text) => _options.Log?.Invoke(false, text);
}
