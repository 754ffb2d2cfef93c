using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.PinningService;
using Cluster.Hosting;
using Cluster.Model.Configuration;
using Microsoft.Extensions.Hosting;

namespace Cluster.Gateway.HostedServices;

/// <summary>Starts and stops the Pinning Service API, if the configuration has a section for it.</summary>
internal sealed class PinningServiceHostedService(ServiceContext context, ServiceClients peer, KeyRing keys, TimeProvider timeProvider) : IHostedService, IAsyncDisposable
{
    private ApiServer? server;

    /// <inheritdoc cref="ApiServer.Url"/>
    public string? Url => server?.Url;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (!context.Configuration.RunsPinSvcApi) return;
        PinSvcApiSection section = context.Configuration.PinSvcApi;
        try
        {
            ApiServerOptions options = await ApiServerOptionsFactory.FromAsync(section, context, new PinningServiceErrors(), cancellationToken);
            options = options with { Hosts = context.Configuration.RestApi.Console.Hosts };
            AccessLog log = section.HttpLogPath.Length > 0 ? new AccessLog(section.HttpLogPath, context.Logger("pinsvcapilog"), timeProvider) : new AccessLog(context.Logger("pinsvcapilog"), timeProvider);
            var api = new PinningServiceApi(peer);
            server = new ApiServer(options with { Keys = keys }, new Router([.. api.Routes, .. TokenEndpoint.Routes]), log, context.Loggers, timeProvider);
            await server.StartAsync(cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or System.Security.Cryptography.CryptographicException or InvalidOperationException)
        {
            throw new StartupException("creating Pinning Service API component", error.Message, error);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => server?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
