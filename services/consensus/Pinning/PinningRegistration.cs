using Cluster.Consensus.Clients;
using Cluster.Hosting;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Adds the ways of users' and automatic writes into the pinset.</summary>
internal static class PinningRegistration
{
    public static void AddPinning(this ServiceBuilder service, PeerId localPeer)
    {
        var logger = service.Logger("cluster");
        service.Services.AddSingleton<PinOperations>();
        service.Services.AddSingleton<Reallocator>();
        service.Services.AddSingleton(provider =>
        {
            var (tracker, peers) = (provider.GetRequiredService<IPinTracker>(), provider.GetRequiredService<IRemotePeers>());
            return new LoweringPlanner(
                provider.GetRequiredService<IPinAllocator>(),
                peer => peer == localPeer ? tracker : peers.TrackerOf(peer),
                provider.GetRequiredService<TimeProvider>(),
                logger);
        });
        service.Services.AddHostedService(provider => new MeanSizeWorker(
            new V1.SizeService.SizeServiceClient(service.Context.Channels.For(ServiceName.Tracker)),
            provider.GetRequiredService<IPinAllocator>(),
            provider.GetRequiredService<TimeProvider>(),
            logger));
    }
}
