using System.Diagnostics;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Cluster.Contracts;
using Cluster.Gateway.Access;
using Cluster.Gateway.Transport;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Telemetry;
using Cluster.Hosting.Workers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using BadHttpRequestException = Microsoft.AspNetCore.Http.BadHttpRequestException;

namespace Cluster.Gateway.Http;

/// <summary>One HTTP API of the peer: listeners, limits, and the steps of each request: access log, authentication, CORS, redirects, routes, errors.</summary>
public sealed class ApiServer : IHttpApplication<RequestContext>, IAsyncDisposable
{
    // v1.1.6 allows this much beyond max_header_bytes.
    private const int HeaderSlack = 4096;

    // For request targets up to this length, the size of the head is not computed exactly.
    private const int ShortTarget = 256;

    private readonly ApiServerOptions options;
    private readonly Router router;
    private readonly AccessLog accessLog;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly WebPagePolicy? pages;
    private readonly WebPagePolicy? publicApiPages;
    private readonly HostNamePolicy hostNames;
    private readonly KeyValuePair<string, string>[] publicApiHeaders;
    private readonly KeyValuePair<string, string>[] openHeaders;
    private readonly Authentication? authentication;
    private readonly AccessGate gate;
    private readonly int headLimit;
    private readonly bool countsRequests = HttpServerMetrics.IsEnabled;
    private readonly ServiceProvider services;
    private readonly DiagnosticListener diagnostics;
    private readonly IServer server;
    private readonly StreamTransport streams = new();
    private readonly ILoggerFactory loggers;
    private readonly Http2Switch? http2;
    private readonly TlsListener? tls;
    private Libp2pListener? libp2p;

    /// <summary>Creates the server without listening yet.</summary>
    /// <param name="options">Addresses, limits and credentials.</param>
    /// <param name="router">The routes.</param>
    /// <param name="accessLog">The log of requests.</param>
    /// <param name="loggers">Create the loggers for the server's messages and for exceptions of handlers.</param>
    /// <param name="time">Source of the time for tokens and timeouts.</param>
    public ApiServer(ApiServerOptions options, Router router, AccessLog accessLog, ILoggerFactory loggers, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        this.options = options;
        this.router = router;
        this.accessLog = accessLog;
        this.time = time;
        this.loggers = loggers;
        logger = loggers.CreateLogger(options.Name);
        tls = TlsListener.Create(options, time, logger);
        pages = options.Cors is null ? null : new WebPagePolicy(options.Cors, isStrict: false);
        publicApiPages = options.Cors is null ? null : new WebPagePolicy(options.Cors, isStrict: true);
        publicApiHeaders = [.. options.ExtraHeaders.Where(static header => !header.Key.StartsWith("Access-Control-", StringComparison.OrdinalIgnoreCase))];
        openHeaders = [.. options.ExtraHeaders.Where(static header => header.Value.Trim() != "*" || !header.Key.Equals("Access-Control-Allow-Origin", StringComparison.OrdinalIgnoreCase))];
        hostNames = new HostNamePolicy(options.Hosts, options.Endpoints);
        authentication = options.Credentials is null ? null : new Authentication(options.Credentials, time);
        headLimit = Math.Max(options.MaxHeaderBytes + HeaderSlack, options.MaxRequestLineBytes);
        gate = new AccessGate(authentication, options.Keys, time);
        diagnostics = new DiagnosticListener("Cluster.Gateway.Http");
        diagnostics.Subscribe(new BadRequestObserver(), name => name == BadRequestObserver.EventName);
        http2 = options.HasModernTls ? new Http2Switch(Http2Switch.MaxContentStreams, time)
            : options.Extension is null ? null : new Http2Switch(Http2Switch.MaxApiStreams, time);
        services = KestrelServerFactory.Build(Configure, options.RunsInline, http2 is null ? [streams] : [streams, http2.Transport], diagnostics, loggers);
        server = services.GetRequiredService<IServer>();
    }

    /// <summary>The addresses with their actual ports, after <see cref="StartAsync"/>.</summary>
    public IReadOnlyCollection<string> Addresses => server.Features.Get<IServerAddressesFeature>()?.Addresses.Where(address => !address.EndsWith($"//{streams.EndPoint}", StringComparison.Ordinal)).ToArray() ?? [];

    /// <summary>The URL of the first TCP listener, after <see cref="StartAsync"/>; null if there is none.</summary>
    public string? Url => Addresses.FirstOrDefault(static address => !address.Contains("://unix:", StringComparison.Ordinal));

    /// <summary>Addresses of the API's own libp2p host, after <see cref="StartAsync"/>.</summary>
    public IReadOnlyList<Libp2p.Multiaddr> Libp2pAddresses => libp2p?.Addresses ?? [];

    /// <summary>Starts listening.</summary>
    /// <exception cref="IOException">A port is in use, or an address does not belong to this machine.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (EndPoint endpoint in options.Endpoints)
            if (endpoint is UnixDomainSocketEndPoint unix) RemoveStaleSocket(unix);
        try
        {
            await server.StartAsync(this, cancellation);
        }
        catch (IOException error) when (error.InnerException is AddressInUseException)
        {
            throw new IOException($"listen {Describe(Refused(error))}: bind: {Model.ErrorText.AddressInUse}", error);
        }
        catch (SocketException error)
        {
            throw new IOException($"listen {Describe(options.Endpoints[0])}: bind: {error.Message}", error);
        }

        foreach (string address in Addresses)
        {
            if (options.ForwardsTo is { } node) GatewayLog.Proxying(logger, ToMultiaddress(address), node);
            else GatewayLog.Listening(logger, options.Name.ToUpperInvariant(), authentication is null ? "HTTP" : "HTTP - authenticated", ToMultiaddress(address));
        }

        if (options.Libp2p is null) return;
        libp2p = await Libp2pListener.StartAsync(options.Libp2p, streams, loggers.CreateLogger("swarm2"), cancellation);
        GatewayLog.ListeningOnLibp2p(logger, options.Name.ToUpperInvariant(), string.Join('\n', libp2p.Addresses.Select(address => $"        {address}")));
    }

    /// <summary>Returns the endpoint that could not be used, which only Kestrel's message tells.</summary>
    private EndPoint Refused(IOException error) =>
        options.Endpoints.FirstOrDefault(endpoint => error.Message.Contains($"//{endpoint}:", StringComparison.Ordinal) || error.Message.Contains($"//{endpoint}", StringComparison.Ordinal)) ?? options.Endpoints[0];

    private static string Describe(EndPoint endpoint) => endpoint switch
    {
        IPEndPoint { AddressFamily: AddressFamily.InterNetworkV6 } => $"tcp6 {endpoint}",
        IPEndPoint => $"tcp4 {endpoint}",
        _ => $"unix {endpoint}",
    };

    /// <summary>Parses an address as Kestrel reports it: <c>http://127.0.0.1:9094</c> or <c>http://unix:/path</c>.</summary>
    private static string ToMultiaddress(string address)
    {
        string rest = address[(address.IndexOf("://", StringComparison.Ordinal) + 3)..];
        if (rest.StartsWith("unix:", StringComparison.Ordinal)) return $"/unix{rest["unix:".Length..]}";
        return IPEndPoint.TryParse(rest, out IPEndPoint? endpoint)
            ? $"/{(endpoint.AddressFamily == AddressFamily.InterNetworkV6 ? "ip6" : "ip4")}/{endpoint.Address}/tcp/{endpoint.Port}"
            : address;
    }

    /// <summary>Serves a connection that another component has accepted, until it ends.</summary>
    /// <inheritdoc cref="StreamTransport.ServeAsync"/>
    internal Task ServeStreamAsync(
        string remotePeer, StreamCopier<PipeWriter> receiveAsync, StreamCopier<PipeReader> sendAsync, CancellationToken cancellationToken) =>
        streams.ServeAsync(remotePeer, receiveAsync, sendAsync, cancellationToken);

    /// <summary>Accepts no new connections, and waits for the current requests until cancelled.</summary>
    public Task StopAsync(CancellationToken cancellation) => server.StopAsync(cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (libp2p is not null) await libp2p.DisposeAsync();
        await services.DisposeAsync();
        diagnostics.Dispose();
        await accessLog.DisposeAsync();
    }

    /// <inheritdoc/>
    public RequestContext CreateContext(IFeatureCollection contextFeatures)
    {
        RequestContext exchange;
        if (contextFeatures is IHostContextContainer<RequestContext> connection)
            exchange = connection.HostContext ??= CreateRequestContext();
        else exchange = CreateRequestContext();
        exchange.Begin(contextFeatures);
        return exchange;
    }

    private RequestContext CreateRequestContext() => new(options.Errors) { Budgets = options.Budgets, Time = time, Authentication = authentication };

    /// <inheritdoc/>
    public void DisposeContext(RequestContext context, Exception? exception) => context?.End();

    /// <inheritdoc/>
    public async Task ProcessRequestAsync(RequestContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        using ITimer? limit = StartWriteTimeout(context);
        using Deadline? reading = options.ReadTimeout == TimeSpan.Zero ? null : new(options.ReadTimeout, time, CancellationToken.None);
        context.ReadDeadline = reading?.Token ?? CancellationToken.None;
        using Activity? span = Tracing.IsEnabled ? StartSpan(context) : null;
        bool logs = logger.IsEnabled(LogLevel.Debug);
        long started = logs || countsRequests ? time.GetTimestamp() : 0;
        try
        {
            try
            {
                await HandleRequestAsync(context);
            }
            catch (LimitException error) when (!context.HasStarted)
            {
                await context.SendErrorAsync(error.Status, error.Message);
            }
            catch (Exception error) when (!context.HasStarted && !context.Aborted.IsCancellationRequested && context.Errors.Map(error) is { } response)
            {
                context.SetCause(error);
                await context.Errors.SendAsync(context, response.Status, response.Message);
            }
        }
        catch (Exception error) when (error is not BadHttpRequestException && context.Aborted.IsCancellationRequested)
        {
            // The client has disconnected, so no response can be sent.
        }
        catch (Exception error) when (error is not BadHttpRequestException)
        {
            GatewayLog.HandlerFailed(logger, context.Method, context.LoggedTarget, error);
            if (context.HasStarted) context.Abort();
            else await context.SendErrorAsync(500, error.Message);
        }
        finally
        {
            context.IgnoreRevocation();
        }

        span?.SetTag("http.response.status_code", context.Status);
        if (context.Status >= 500) span?.SetStatus(ActivityStatusCode.Error);
        if (countsRequests) HttpServerMetrics.Record(context, time.GetElapsedTime(started));
        if (context.Error is { } text) GatewayLog.ErrorResponse(logger, context.Status >= 500 ? LogLevel.Error : LogLevel.Debug, context.Status, text);
        if (logs) GatewayLog.Completed(logger, context.Method, context.LoggedTarget, context.Status, time.GetElapsedTime(started).TotalMilliseconds);
        if (accessLog.IsEnabled) await accessLog.WriteAsync(context);
    }

    /// <summary>Starts the span of a request. Its name has the first segment of the path only: names are to be few.</summary>
    private Activity? StartSpan(RequestContext context)
    {
        ReadOnlySpan<char> path = context.RawTarget;
        int end = path.Length < 2 ? -1 : path[1..].IndexOfAny('/', '?');
        Activity? span = Tracing.StartRequest($"{options.Name}/{context.Method} {(end < 0 ? path : path[..(end + 1)])}", context.RequestHeaders[Tracing.Header]);
        return span?.SetTag("http.request.method", context.Method).SetTag("url.path", context.LoggedTarget.Split('?')[0]);
    }

    private ValueTask HandleRequestAsync(RequestContext exchange)
    {
        if (!exchange.TryReadTarget()) return RefuseAsync(exchange, 400, "400 Bad Request");
        if (IsHeadTooLarge(exchange)) return RefuseAsync(exchange, 431, "431 Request Header Fields Too Large");
        if (options.Handler is { } handler) return handler(exchange);
        bool isPublicApi = exchange.Path.StartsWith(ApiJson.PathPrefix, StringComparison.Ordinal);
        exchange.ExtraHeaders = isPublicApi ? publicApiHeaders : options.ExtraHeaders;
        IHeaderDictionary request = exchange.RequestHeaders;
        if (request.Expect.Count > 0 && !string.Equals(request.Expect, "100-continue", StringComparison.OrdinalIgnoreCase))
        {
            exchange.CloseConnection();
            exchange.SendEmpty(417, json: false);
            return ValueTask.CompletedTask;
        }

        (Router routes, exchange.Errors) = options.Extension?.Find(exchange) ?? (router, options.Errors);
        // Their handlers write the chunks and trailers of HTTP/1.1 themselves.
        if (routes == router && exchange.Protocol == "HTTP/2") return exchange.SendErrorAsync(505, "this route needs HTTP/1.1");
        Router.RouteMatch match = routes.Find(exchange.Method, exchange.Path, out Route? route, out RouteParameters parameters);
        if (match == Router.RouteMatch.NotFound && options.FindPage?.Invoke(exchange) is { } page) (match, route) = (Router.RouteMatch.Found, page);
        // Browsers send no credentials with a preflight.
        Permission permission = route?.Permission ?? (exchange.Method == "OPTIONS" ? Permission.Public : options.Fallback is null ? Permission.Authenticated : Permission.Admin);
        if (permission != Permission.Public)
        {
            if (gate.LacksKeys(exchange)) return HandleWithKeysAsync(exchange);
            // The caller lasts until ProcessRequestAsync returns.
            if (gate.Admit(exchange, permission) is { } denial)
            {
                // A page of a named origin must be able to tell a wrong key from a broken network.
                if (isPublicApi) publicApiPages?.GetCors(isOpen: true).Decorate(exchange.Method, request, exchange.ResponseHeaders);
                return exchange.SendErrorAsync(denial.Status, denial.Message);
            }
        }

        WebPagePolicy? policy = route is { AllowsAnyOrigin: true } ? null : isPublicApi ? publicApiPages : pages;
        bool isOpen = permission != Permission.Public ? exchange.User is null : route is null && gate.IsOpen && exchange.Path != "/health";
        if (isOpen && !isPublicApi) exchange.ExtraHeaders = openHeaders;
        bool checksName = isOpen && permission != Permission.Public && policy?.TrustsOrigin(exchange.Method, request) != true;
        string? refusal = (checksName ? hostNames.Check(request, exchange.Features.Get<IHttpConnectionFeature>(), isStrict: isPublicApi && policy is not null) : null) ?? policy?.Check(exchange.Method, request, isOpen);
        if (refusal is not null) return exchange.SendErrorAsync(403, refusal);
        CorsPolicy? cors = policy?.GetCors(isOpen);
        if (cors is not null && CorsPolicy.IsPreflight(exchange.Method, request))
        {
            cors.AnswerPreflight(request, exchange.ResponseHeaders);
            exchange.SendEmpty(204, json: false);
            return ValueTask.CompletedTask;
        }

        cors?.Decorate(exchange.Method, request, exchange.ResponseHeaders);
        bool dropsSlash = options.Fallback is null && route is not { AllowsFinalSlash: true };
        if (dropsSlash && PathRedirects.WithoutTrailingSlash(exchange.Target) is { } stripped)
            return RedirectAsync(exchange, 307, stripped);
        if (PathRedirects.ToCleanPath(exchange.Target) is { } clean) return RedirectAsync(exchange, 301, clean);
        switch (match)
        {
            case Router.RouteMatch.Found:
                exchange.Parameters = parameters;
                return RunAsync(route!.Handler, exchange);
            case var _ when options.Fallback is { } fallback:
                return RunAsync(fallback, exchange);
            case Router.RouteMatch.MethodNotAllowed:
                exchange.SendEmpty(405, json: false);
                return ValueTask.CompletedTask;
            default:
                return exchange.SendErrorAsync(404, ErrorCause.UnknownMethod, "not found");
        }
    }

    private static ValueTask RunAsync(RequestHandler handler, RequestContext exchange) =>
        exchange.RateDelay > TimeSpan.Zero ? RunLaterAsync(handler, exchange) : handler(exchange);

    private static async ValueTask RunLaterAsync(RequestHandler handler, RequestContext exchange)
    {
        await exchange.WaitForRateAsync();
        await handler(exchange);
    }

    private async ValueTask HandleWithKeysAsync(RequestContext exchange)
    {
        if (await options.Keys!.WaitUntilKnownAsync(exchange.Aborted)) await HandleRequestAsync(exchange);
        else await exchange.SendErrorAsync(503, "a service of this peer is unavailable, try again: consensus is down, or is still catching up on the keys");
    }

    private static ValueTask RefuseAsync(RequestContext exchange, int status, string text)
    {
        exchange.CloseConnection();
        return exchange.AnswerTextAsync(status, "text/plain; charset=utf-8", text);
    }

    private static ValueTask RedirectAsync(RequestContext exchange, int status, string location)
    {
        exchange.ResponseHeaders.Location = location;
        if (status == 307 && (exchange.Method is "GET" or "HEAD"))
            return exchange.AnswerTextAsync(status, "text/html; charset=utf-8", PathRedirects.Body(location, "Temporary Redirect"));
        exchange.SendEmpty(status, json: false);
        return ValueTask.CompletedTask;
    }

    /// <summary>Whether request line and headers together exceed the limit. Kestrel limits them separately, v1.1.6 limits their sum.</summary>
    private bool IsHeadTooLarge(RequestContext exchange)
    {
        if (exchange.RawTarget.Length <= ShortTarget) return false;
        long size = exchange.RawTarget.Length;
        foreach ((string name, Microsoft.Extensions.Primitives.StringValues values) in exchange.RequestHeaders)
            foreach (string? value in values) size += name.Length + (value?.Length ?? 0) + 4;
        return size > headLimit;
    }

    private ITimer? StartWriteTimeout(RequestContext exchange) => options.WriteTimeout == TimeSpan.Zero
        ? null
        : time.CreateTimer(static state => ((RequestContext)state!).Abort(), exchange, options.WriteTimeout, Timeout.InfiniteTimeSpan);

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowHostHeaderOverride = true;
        // v1.1.6 accepts any byte in a header.
        kestrel.RequestHeaderEncodingSelector = static header => Hosting.AuthorityEncoding.Select(header) ?? Encoding.Latin1;
        // Relayed headers hold the names of files, as the IPFS daemon sent them.
        if (options.Handler is not null) kestrel.ResponseHeaderEncodingSelector = static _ => Encoding.Latin1;
        KestrelServerLimits limits = kestrel.Limits;
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        // Kestrel doubles this for HTTP/2.
        limits.MaxRequestHeaderCount = int.MaxValue / 2;
        limits.MaxRequestLineSize = headLimit;
        limits.MaxRequestHeadersTotalSize = options.MaxHeaderBytes + HeaderSlack - ShortTarget;
        limits.MaxConcurrentConnections = Math.Min(MemoryBudget.Current.Connections, options.MaxDescriptors);
        // As in Go, the read timeout stands in for these two.
        limits.KeepAliveTimeout = ToTimeout(options.IdleTimeout > TimeSpan.Zero ? options.IdleTimeout : options.ReadTimeout);
        limits.RequestHeadersTimeout = ToTimeout(options.ReadHeaderTimeout > TimeSpan.Zero ? options.ReadHeaderTimeout : options.ReadTimeout);
        http2?.Listen(kestrel);
        // No TLS: libp2p already encrypts the connection.
        kestrel.Listen(streams.EndPoint, static listener =>
        {
            listener.Protocols = HttpProtocols.Http1;
            listener.Use(BadRequestObserver.Watch);
        });
        foreach (EndPoint endpoint in options.Endpoints)
        {
            if (endpoint is UnixDomainSocketEndPoint unix) kestrel.ListenUnixSocket(unix.ToString()!, Configure);
            else kestrel.Listen(endpoint, Configure);
        }
    }

    private void Configure(ListenOptions listener)
    {
        listener.Protocols = HttpProtocols.Http1;
        tls?.Configure(listener);
        if (http2 is not null) listener.Use(http2.Watch);
        listener.Use(next => MissingLengthReader.Watch(next, headLimit));
        listener.Use(BadRequestObserver.Watch);
    }

    private static TimeSpan ToTimeout(TimeSpan limit) => limit == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : limit;

    /// <summary>Deletes the socket file of a killed process, on which nothing could listen. If a process accepts connections on it, it stays.</summary>
    private static void RemoveStaleSocket(UnixDomainSocketEndPoint endpoint)
    {
        string path = endpoint.ToString()!;
        if (!File.Exists(path)) return;
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(endpoint);
        }
        catch (SocketException)
        {
            File.Delete(path);
            return;
        }

        throw new IOException($"listen unix {path}: bind: {Model.ErrorText.AddressInUse}");
    }
}
