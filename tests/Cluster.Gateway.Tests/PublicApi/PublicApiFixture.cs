using System.Net.Sockets;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Tests.Http;
using Cluster.RestClient;
using Grpc.Net.Client;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.PublicApi;

/// <summary>Services of the public API on a port of their own, with a client for gRPC, one for JSON, and that of ctl.</summary>
internal sealed class PublicApiFixture(TestApiServer server, PublicApiRouter router, ApplicationLifetime lifetime) : IAsyncDisposable
{
    public TestApiServer Server => server;

    public ApplicationLifetime Lifetime => lifetime;

    public GrpcChannel Channel { get; } = GrpcChannel.ForAddress($"http://{server.Endpoint}");

    public HttpClient Http { get; } = new() { BaseAddress = new Uri($"http://{server.Endpoint}") };

    public ClusterClient Client => new([new RestEndpoint("http", server.Endpoint.ToString(), ConnectAsync)], new ClusterClientOptions());

    public static async Task<PublicApiFixture> StartAsync(
        ApiService[] services,
        Func<ApiServerOptions, ApiServerOptions>? change = null,
        TimeProvider? timeProvider = null,
        Route[]? plainRoutes = null)
    {
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var router = new PublicApiRouter(
            () => services, () => plainRoutes ?? [], lifetime, timeProvider ?? TimeProvider.System, NullLogger.Instance);
        var server = await TestApiServer.StartAsync(options => (change?.Invoke(options) ?? options) with { Extension = router });
        return new PublicApiFixture(server, router, lifetime);
    }

    public async ValueTask DisposeAsync()
    {
        Channel.Dispose();
        Http.Dispose();
        lifetime.StopApplication();
        await server.DisposeAsync();
        router.Dispose();
    }

    private async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        var socket = new Socket(server.Endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server.Endpoint, cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
