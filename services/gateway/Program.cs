using Cluster.Gateway.Events;
using Cluster.Gateway.HostedServices;
using Cluster.Gateway.Services;
using Cluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Gateway;

/// <summary>The program <c>cluster-gateway</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args) => ServiceHost.RunAsync(ServiceName.Gateway, args, service =>
    {
        service.Services.AddSingleton(provider => new BatchedClusterClient(new Contracts.V1.Cluster.ClusterClient(service.Context.Channels.For(ServiceName.Consensus))));
        service.Services.AddSingleton(provider => GatewayRegistration.Create(service.Context, TimeProvider.System, provider.GetRequiredService<BatchedClusterClient>()));
        service.MapGrpc<Adder.OpenUploadList>();
        // The last registration counts, and the list that is served must be the one that the uploads fill.
        service.Services.AddSingleton(provider => provider.GetRequiredService<Clients.ServiceClients>().OpenUploads);
        PublicApi.PublicApiRegistration.Add(service);
        Access.AccessRegistration.Add(service);
        service.Services.AddSingleton<RestApiHostedService>();
        service.Services.AddHostedService(provider => provider.GetRequiredService<RestApiHostedService>());
        service.Services.AddHostedService<IpfsProxyHostedService>();
        service.Services.AddHostedService<PinningServiceHostedService>();
        if (service.Configuration.RunsContentApi)
            service.Services.AddHostedService<ContentHostedService>();
        PinEventRegistration.Add(service);
        if (service.Configuration.RunsRestApi)
        {
            service.MapGrpc<GatewayService>();
            service.AnnounceStop("restapi", "stopping Cluster API");
        }

        if (service.Configuration.RunsPinSvcApi)
            service.AnnounceStop("pinsvcapi", "stopping Cluster API");
        if (service.Configuration.RunsIpfsProxy)
            service.AnnounceStop("ipfsproxy", "stopping IPFS Proxy");
    });
}
