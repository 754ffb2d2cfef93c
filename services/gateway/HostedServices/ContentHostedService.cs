using System.Security.Cryptography;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Content;
using Cluster.Gateway.Content.Routing;
using Cluster.Gateway.Http;
using Cluster.Hosting;
using Microsoft.Extensions.Hosting;

namespace Cluster.Gateway.HostedServices;

/// <summary>Starts and stops the content gateway. Its clients and caches are created at the first request.</summary>
internal sealed class ContentHostedService(
    ServiceContext context, ServiceClients peer, KeyRing keys, ReaderAccess access, TimeProvider timeProvider)
    : IHostedService, IAsyncDisposable
{
    private const string Operation = "creating the content gateway";

    private Lazy<ContentGateway>? _gateway;
    private ApiServer? _server;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var section = context.Configuration.ContentApi;
        if (section.FindSharedHost(context.Configuration.RestApi.Console.Hosts) is { } shared)
        {
            throw new StartupException(
                Operation,
                $"served pages would share cookies with the console at {shared}: give api.content a domain and public_url of its own");
        }

        if (section.NeedsKey && context.Configuration.Cluster.FollowerMode)
            throw new StartupException(Operation, "api.content.access is keys, but a follower accepts no keys: use serve: sites instead");
        try
        {
            var gateway = _gateway = new(CreateGateway);
            var options = await ApiServerOptionsFactory.FromAsync(section, new ContentErrors(), cancellationToken);
            var logger = context.Logger("contentlog");
            var log = section.LogPath.Length > 0 ? new AccessLog(section.LogPath, logger, timeProvider) : new(logger, timeProvider);
            options = options with { Handler = request => gateway.Value.HandleAsync(request), RunsInline = true };
            _server = new ApiServer(options, new Router([]), log, context.Loggers, timeProvider);
            await _server.StartAsync(cancellationToken);
        }
        catch (Exception error)
            when (error is IOException or UnauthorizedAccessException or CryptographicException or InvalidOperationException)
        {
            throw new StartupException(Operation, error.Message, error);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => _server?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        if (_gateway is { IsValueCreated: true })
            _gateway.Value.Dispose();
    }

    private ContentGateway CreateGateway()
    {
        var section = context.Configuration.ContentApi;
        var serve = section.GetServe(context.Options.Variable(ServiceOptions.IpfsNetworkVariable));
        return new(section, serve, peer.Holders, timeProvider, context.Logger("content"))
        {
            NeedsKey = access.NeedsKeyAsync,
            Readers = new(peer.Consensus, keys, timeProvider),
            Routing = new RoutingHandler(peer, section.PublicUrl, timeProvider).HandleAsync,
        };
    }
}
