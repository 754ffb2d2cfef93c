using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using KuboRpc.Json;
using Libp2p.Transfers;

namespace KuboRpc.Http;

/// <summary>Sends requests in v1.1.6's form and maps errors to exceptions.</summary>
internal sealed class KuboTransport : IDisposable
{
    /// <summary>Maximum number of requests for a call with redirects, as in v1.1.6.</summary>
    private const int MaxRequestsOfOneCall = 10;

    /// <summary>Maximum size of an error response that is read.</summary>
    private const int MaxErrorBody = 64 * 1024;

    private static readonly HttpRequestOptionsKey<bool> OpenedConnection = new("KuboRpc.OpenedConnection");
    private readonly KuboEndpoint _address;
    private readonly string _base;
    private readonly HttpMessageInvoker _pooled;
    private readonly KuboOptions _options;
    private readonly KuboObserver _observer;
    private readonly TimeProvider _time;

    public KuboTransport(KuboOptions options, KuboObserver observer, TimeProvider timeProvider, RequestRateLimiter gate)
    {
        _observer = observer;
        _options = options;
        _address = options.Address;
        _base = $"http://{_address.Authority}/api/v0/";
        _time = timeProvider;
        Gate = gate;
        _pooled = new HttpMessageInvoker(Handler(ConnectAsync));
        Liveness = new(ProbeAsync, timeProvider);
    }

    public RequestRateLimiter Gate { get; }

    public ProbedLiveness Liveness { get; }

    /// <summary>The receive buffer of a connection over loopback; null lets the system widen it, as a far link needs.</summary>
    public int? LoopbackBufferBytes { get; init; }

    public RequestTimeout Limit(TimeSpan limit, CancellationToken caller) => new(limit, RequestTimeout.DeadlineExceeded, _time, caller);

    public RequestTimeout PinLimit(TimeSpan limit, CancellationToken caller) =>
        new(limit, RequestTimeout.Canceled, _time, caller) { Cause = KuboErrorCause.NoProgress };

    /// <summary>Sends a request without a body. Repeats it once if the IPFS daemon had closed the pooled connection.</summary>
    public Task<KuboResponse> PostAsync(string target, RequestTimeout limit) => PostOrDefaultAsync(target, limit, null)!;

    /// <summary>The same, but returns null for an expected error: throwing it would cost more than the request.</summary>
    public async Task<KuboResponse?> PostOrDefaultAsync(string target, RequestTimeout limit, Predicate<KuboResponseException>? isExpected)
    {
        // Every call of this class repeats without harm, so one more try is safe.
        for (var repeated = false; ; repeated = true)
        {
            var content = new ByteArrayContent([]);
            content.Headers.TryAddWithoutValidation("Content-Type", "");
            using var request = Request(target, content);
            try
            {
                return await SendAsync(_pooled, request, target, limit, isExpected: isExpected);
            }
            catch (KuboUnreachableException failure) when (!repeated && IsStale(request, failure))
            {
                // Repeat on another connection.
            }
        }
    }

    /// <summary>Sends a request with a streamed body on a connection of its own, because it cannot be repeated.</summary>
    /// <param name="target">Command and query.</param>
    /// <param name="content">The body.</param>
    /// <param name="limit">Limit of the call.</param>
    /// <param name="refusal">Told when the IPFS daemon refuses the request before it has ended; the body should end then.</param>
    public async Task<KuboResponse> PostStreamAsync(string target, HttpContent content, RequestTimeout limit, EarlyRefusal? refusal = null)
    {
        refusal ??= new EarlyRefusal();
        var invoker = new HttpMessageInvoker(Handler(async (context, cancellationToken) =>
            new UploadStream(await OpenSocketAsync(context, cancellationToken), refusal)));
        try
        {
            using var request = Request(target, content);
            if (refusal.AwaitsContinue)
                request.Headers.ExpectContinue = true;
            return (await SendAsync(invoker, request, target, limit, invoker))!;
        }
        catch
        {
            invoker.Dispose();
            throw;
        }
    }

    /// <summary>Sends a request with a body that is at hand.</summary>
    public async Task<KuboResponse> PostAsync(string target, Func<HttpContent> content, RequestTimeout limit)
    {
        for (var repeated = false; ; repeated = true)
        {
            using var request = Request(target, content());
            try
            {
                return (await SendAsync(_pooled, request, target, limit))!;
            }
            catch (KuboUnreachableException failure) when (!repeated && IsStale(request, failure))
            {
                // As above.
            }
        }
    }

    /// <summary>Maps an exception from reading a response body.</summary>
    public Exception ReadFailure(Exception failure, RequestTimeout limit) => failure switch
    {
        KuboException => failure,
        OperationCanceledException when limit.Caller.IsCancellationRequested => new OperationCanceledException(RequestTimeout.Canceled, failure, limit.Caller),
        _ when limit.Expired => new KuboTimeoutException(limit.Reason, limit.Cause),
        InvalidDataException => new InvalidKuboResponseException("the daemon's answer cannot be decompressed: " + failure.Message, failure),
        IOException or HttpRequestException => new InvalidKuboResponseException(ConnectionErrorMessages.Describe(failure, _address), failure),
        _ => failure,
    };

    public void Dispose() => _pooled.Dispose();

    /// <summary>Sends <c>id</c> on a connection of its own, because transfers may have taken all those of the pool.</summary>
    private async Task<bool> ProbeAsync(CancellationToken cancellationToken)
    {
        using var invoker = new HttpMessageInvoker(Handler(ConnectAsync));
        using var request = Request("id", new ByteArrayContent([]));
        try
        {
            using var response = await invoker.SendAsync(request, cancellationToken);
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static bool IsStale(HttpRequestMessage request, KuboUnreachableException failure) =>
        !request.Options.TryGetValue(OpenedConnection, out _)
        && failure.InnerException is HttpRequestException { HttpRequestError: not HttpRequestError.InvalidResponse };

    private HttpRequestMessage Request(string target, HttpContent content)
    {
        if (_options.Signature is { } signature)
            target += $"{(target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{KuboRequestParser.SignatureOption}={signature}";

        // Verbatim: the IPFS daemon must receive the same escapes as from v1.1.6.
        var uri = new Uri(_base + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(HttpMethod.Post, uri) { Content = content };
        request.Headers.Authorization = _options.Credentials?.Header;
        return request;
    }

    private SocketsHttpHandler Handler(Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect) => new()
    {
        AutomaticDecompression = DecompressionMethods.GZip,
        MaxAutomaticRedirections = MaxRequestsOfOneCall - 1,
        MaxConnectionsPerServer = _options.MaxConnections,
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
        ConnectTimeout = _options.ConnectTimeout,
        Expect100ContinueTimeout = Timeout.InfiniteTimeSpan,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null,
        // Draining an abandoned response would let the IPFS daemon continue its work; closing the connection stops it.
        MaxResponseDrainSize = 0,
        ConnectCallback = connect,
    };

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken) =>
        new NetworkStream(await OpenSocketAsync(context, cancellationToken), ownsSocket: true);

    private async ValueTask<Socket> OpenSocketAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        context.InitialRequestMessage.Options.Set(OpenedConnection, true);
        var socket = _address.SocketPath == null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            // A collection without a time limit can be silent for days, and must still end if the other machine loses power.
            if (socket.ProtocolType == ProtocolType.Tcp)
            {
                socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
                socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
            }

            EndPoint end = _address.SocketPath is { } path ? new UnixDomainSocketEndPoint(path) : context.DnsEndPoint;
            await socket.ConnectAsync(end, cancellationToken);
            if (LoopbackBufferBytes is { } bytes && socket.RemoteEndPoint is IPEndPoint remote && IPAddress.IsLoopback(remote.Address))
                socket.ReceiveBufferSize = bytes;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<KuboResponse?> SendAsync(
        HttpMessageInvoker invoker, HttpRequestMessage request, string target, RequestTimeout limit, IDisposable? connection = null,
        Predicate<KuboResponseException>? isExpected = null)
    {
        var exchange = KuboExchange.Start(request, target, _observer, _time);
        try
        {
            return await SendAsync(invoker, request, target, limit, exchange, connection, isExpected);
        }
        catch (Exception failure)
        {
            exchange.Fail(failure);
            throw;
        }
    }

    private async Task<KuboResponse?> SendAsync(
        HttpMessageInvoker invoker, HttpRequestMessage request, string target, RequestTimeout limit, KuboExchange exchange, IDisposable? connection,
        Predicate<KuboResponseException>? isExpected)
    {
        HttpResponseMessage response;
        try
        {
            if (!await Gate.TryAcquireAsync(limit.Token))
                throw new KuboUnreachableException($"Post \"{_base}{target}\": {Gate.LastFailure}");
            _observer.Posting(target);
            response = await invoker.SendAsync(request, limit.Token);
        }
        catch (Exception failure)
        {
            var post = $"Post \"{_base}{target}\": ";
            if (limit.Caller.IsCancellationRequested)
                throw new OperationCanceledException(post + RequestTimeout.Canceled, failure, limit.Caller);
            if (limit.Expired)
                throw new KuboTimeoutException(post + limit.Reason, limit.Cause);
            if (failure is not (HttpRequestException or IOException or SocketException or OperationCanceledException { InnerException: TimeoutException }))
                throw;
            var cause = ConnectionErrorMessages.Describe(failure, _address);
            Gate.Failed(cause);
            var unreachable = new KuboUnreachableException(post + cause, failure);
            _observer.PostFailed(unreachable);
            throw unreachable;
        }
        Gate.OnResponse();
        Liveness.MarkHeard();
        exchange.OnResponse(response);
        if (response.StatusCode == HttpStatusCode.OK)
            return new KuboResponse(response, target, limit, this, exchange, connection);
        using (response)
        {
            if (IsRedirect(response))
            {
                throw new KuboUnreachableException(
                    $"Post \"{response.Headers.Location}\": stopped after {MaxRequestsOfOneCall} redirects");
            }
            var error = await RefusalAsync(response, target, limit, exchange);
            if (error is not KuboResponseException refusal || isExpected?.Invoke(refusal) != true)
                throw error;
            exchange.Fail(error);
            return null;
        }
    }

    private static bool IsRedirect(HttpResponseMessage response) =>
        response.Headers.Location != null && (int)response.StatusCode is 301 or 302 or 303 or 307 or 308;

    private async Task<Exception> RefusalAsync(HttpResponseMessage response, string target, RequestTimeout limit, KuboExchange exchange)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(MaxErrorBody);
        var body = buffer.Memory[..MaxErrorBody];
        int length;
        try
        {
            await using var stream = await response.Content.ReadAsStreamAsync(limit.Token);
            length = await stream.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, limit.Token);
        }
        catch (Exception failure)
        {
            return ReadFailure(failure, limit);
        }
        exchange.Received = length;
        var bytes = body[..length];
        return new KuboResponseException(target, response.StatusCode, JsonFields.ErrorMessage(bytes), Encoding.UTF8.GetString(bytes.Span))
        {
            Server = response.Headers.NonValidated.TryGetValues("Server", out var server) ? server.ToString() : "",
        };
    }
}
