using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.IpfsProxy;
using Cluster.Gateway.Rest;
using Cluster.Hosting;
using Cluster.Model.Configuration;
using Microsoft.Extensions.Hosting;

namespace Cluster.Gateway.HostedServices;

/// <summary>Starts and stops the IPFS proxy, if the configuration has a section for it.</summary>
internal sealed class IpfsProxyHostedService(ServiceContext context, ServiceClients peer, KeyRing keys, TimeProvider timeProvider) : IHostedService, IAsyncDisposable
{
    private IpfsProxyApi? api;
    private ApiServer? server;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (!context.Configuration.RunsIpfsProxy) return;
        IpfsProxySection section = context.Configuration.IpfsProxy;
        try
        {
            api = new IpfsProxyApi(peer, section, context.Loggers)
            {
                ForwardsOnlyReads = context.Configuration.Replicas.MinRetention > Model.GoDuration.Zero,
            };
            ApiServerOptions options = await ApiServerOptionsFactory.FromAsync(section, new ProxyErrors(), cancellationToken) with
            {
                Fallback = api.ForwardAsync,
                Hosts = context.Configuration.RestApi.Console.Hosts,
                ForwardsTo = section.NodeAddress.ToString(),
            };
            AccessLog log = section.LogPath.Length > 0 ? new AccessLog(section.LogPath, context.Logger("ipfsproxylog"), timeProvider) : new AccessLog(context.Logger("ipfsproxylog"), timeProvider);
            server = new ApiServer(options with { Keys = keys }, new Router(section.BasicAuthCredentials is null ? api.Routes : [.. api.Routes, .. TokenEndpoint.Routes]), log, context.Loggers, timeProvider);
            await server.StartAsync(cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException or System.Security.Cryptography.CryptographicException or InvalidOperationException)
        {
            throw new StartupException("creating IPFS Proxy component", error.Message, error);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => server?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (server is not null) await server.DisposeAsync();
        if (api is not null) await api.DisposeAsync();
    }
}
