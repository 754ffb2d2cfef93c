using Cluster.Consensus.Clients;
using Cluster.Hosting;
using Cluster.Model;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Adds both sides of copy before release and of scrubbing.</summary>
internal static class CopiesRegistration
{
    /// <summary>Call before the libp2p host listens: a peer without the protocol counts as v1.1.6.</summary>
    public static void AddCopies(this ServiceBuilder service)
    {
        var channels = service.Context.Channels;
        service.Services.AddSingleton(new V1.CopyService.CopyServiceClient(channels.For(ServiceName.Tracker)));
        service.Services.AddSingleton<ConfirmationClient>();
        service.Services.AddSingleton(new V1.ScrubService.ScrubServiceClient(channels.For(ServiceName.Tracker)));
        service.Services.AddSingleton(new V1.HealingService.HealingServiceClient(channels.For(ServiceName.Connector)));
        service.Services.AddSingleton(provider => ActivatorUtilities.CreateInstance<BlockFetcher>(provider, service.Logger("cluster")));
        service.Services.AddHostedService<ScrubHostedService>();
        service.MapGrpc<ClusterScrubApiService>();
        service.Services.AddSingleton(provider => new IpfsLinkWorker(
            provider.GetRequiredService<IRemotePeers>(),
            new V1.Connector.ConnectorClient(channels.For(ServiceName.Connector)),
            provider.GetRequiredService<TimeProvider>(),
            service.Logger("cluster")));
        service.Services.AddHostedService<ConfirmationHostedService>();

        // With 0 the operator connects the IPFS daemons.
        if (service.Configuration.IpfsHttp.ConnectSwarmsDelay > GoDuration.Zero)
            service.Services.AddHostedService(provider => provider.GetRequiredService<IpfsLinkWorker>());
        service.MapGrpc<ReleaseApiService>();
    }
}
