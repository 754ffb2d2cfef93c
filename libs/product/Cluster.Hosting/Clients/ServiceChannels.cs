using System.Collections.Concurrent;
using Cluster.Hosting.Discovery;
using Cluster.Hosting.Telemetry;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Cluster.Hosting.Clients;

/// <summary>
/// Channels to the services of this peer, one for each, shared by all callers. A call to a restarting service waits for it for a moment. An active call fails
/// with UNAVAILABLE and can be repeated.
/// </summary>
public sealed class ServiceChannels : IDisposable
{
    /// <summary>The bytes that each stream of <see cref="ForBulk"/> buffers.</summary>
    public const int BulkWindowBytes = 192 << 10;

    /// <summary>
    /// Lists carry hundreds of items a message; a block may have 2 MiB and an added one 4 MiB. Larger messages are a fault.
    /// </summary>
    public const int MaxMessageSize = 16 << 20;

    /// <summary>
    /// Maximum time to wait for the response to a stream after a write has failed. It contains the reason, and can be received later than the write fails.
    /// </summary>
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    private readonly ServiceEndpoints endpoints;
    private readonly ServiceToken? token;
    private readonly ServiceTls? tls;
    private readonly TimeProvider clock;
    private readonly ConsulAgent? consul;
    private readonly ConcurrentDictionary<(ServiceName Service, bool IsBulk), Lazy<Entry>> entries = new();

    /// <summary>Channels of a peer.</summary>
    /// <param name="endpoints">Where the services are.</param>
    /// <param name="token">The token for calls over TCP; null when the peer has none.</param>
    /// <param name="tls">What certificates to use and trust; null for the system's.</param>
    /// <param name="clock">For deadlines and pauses.</param>
    /// <param name="consul">Finds services without a configured endpoint.</param>
    public ServiceChannels(ServiceEndpoints endpoints, ServiceToken? token, ServiceTls? tls = null, TimeProvider? clock = null, ConsulAgent? consul = null)
    {
        this.consul = consul;
        ArgumentNullException.ThrowIfNull(endpoints);
        this.endpoints = endpoints;
        this.token = token;
        this.tls = tls;
        this.clock = clock ?? TimeProvider.System;
    }

    /// <summary>
    /// Keeps the windows of all streams at their initial sizes if every service is on this machine. .NET would widen them up to 16 MiB,
    /// which only a link with a long round trip needs, and which each slow reader would fill beyond its budget. The switch applies to the
    /// whole process, and is read when the first HTTP client is created.
    /// </summary>
    public static void FixWindowsIfLocal(ServiceEndpoints endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        if (ServiceName.All.All(service => endpoints.GetTarget(service) is ServiceEndpoint.Socket))
            AppContext.SetSwitch("System.Net.SocketsHttpHandler.Http2FlowControl.DisableDynamicWindowSizing", true);
    }

    /// <summary>Returns the call invoker for generated clients: <c>new Tracker.TrackerClient(channels.For(ServiceName.Tracker))</c>.</summary>
    /// <remarks>A unary call without a deadline gets <see cref="DeadlineInterceptor.Default"/>.</remarks>
    public CallInvoker For(ServiceName service) => GetInvoker(service, isBulk: false);

    /// <summary>Returns a call invoker for downloads. It has a connection of its own, on which each stream buffers little.</summary>
    public CallInvoker ForBulk(ServiceName service) => GetInvoker(service, isBulk: true);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var entry in entries.Values)
        {
            if (entry.IsValueCreated)
                entry.Value.Channel.Dispose();
        }
    }

    private CallInvoker GetInvoker(ServiceName service, bool isBulk)
    {
        ArgumentNullException.ThrowIfNull(service);
        return entries.GetOrAdd((service, isBulk), static (key, self) => new Lazy<Entry>(() => self.Open(key.Service, key.IsBulk)), this)
            .Value.Invoker;
    }

    private Entry Open(ServiceName service, bool isBulk)
    {
        var endpoint = endpoints.GetTarget(service);
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = new ServiceConnectCallback(endpoint, consul, clock, tls).ConnectAsync,
            EnableMultipleHttp2Connections = false,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            // Local sockets fail immediately when the other process ends; only a network connection can be lost silently.
            KeepAlivePingDelay = endpoint is ServiceEndpoint.Tcp ? TimeSpan.FromSeconds(20) : Timeout.InfiniteTimeSpan,
            KeepAlivePingTimeout = TimeSpan.FromSeconds(10),
            // A list of many items must not wait for window updates: 1 MiB a stream.
            InitialHttp2StreamWindowSize = isBulk ? BulkWindowBytes : 1 << 20,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
        };
        var options = new GrpcChannelOptions
        {
            HttpHandler = new ConnectionRetryHandler(new LateWriteHandler(handler), (endpoint as ServiceEndpoint.Socket)?.SocketPath),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxMessageSize,
            MaxSendMessageSize = MaxMessageSize,
            // Callers retry, because they know which calls are idempotent.
            MaxRetryAttempts = null,
        };
        string address;
        if (endpoint is ServiceEndpoint.Tcp tcp)
        {
            address = tcp.Port > 0 ? tcp.ToString() : $"{(tcp.Tls ? "https" : "http")}://{tcp.Host}";
        }
        else
        {
            address = "http://localhost";
        }

        var channel = GrpcChannel.ForAddress(address, options);
        var invoker = channel.Intercept(new DeadlineInterceptor(clock), new EndedStreamInterceptor(), new InterruptedCallInterceptor());
        if (endpoint is ServiceEndpoint.Tcp && token is { } bearer)
            invoker = invoker.Intercept(headers => CopyWith(headers, "authorization", "Bearer " + bearer.Value));
        if (Tracing.IsEnabled)
            invoker = invoker.Intercept(static headers => Tracing.CurrentContext is { Length: > 0 } context ? CopyWith(headers, Tracing.Header, context) : headers);
        return new Entry(channel, new UntypedCallInvoker(invoker));
    }

    /// <summary>Adds a header to a copy: callers use their headers again, for retries and for concurrent calls.</summary>
    private static Metadata CopyWith(Metadata headers, string key, string value) => [.. headers, new Metadata.Entry(key, value)];

    private sealed record Entry(GrpcChannel Channel, CallInvoker Invoker);
}
