using Cluster.Consensus.Copies;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Services;
using Cluster.Hosting;
using Libp2p;

namespace Cluster.Consensus.HostedServices;

/// <summary>Adds repair, drain, maintenance and rebalance.</summary>
internal static class PlacementRegistration
{
    public static void AddPlacement(this ServiceBuilder service, PeerId localPeer)
    {
        var services = service.Services;
        services.AddSingleton<IMovePeers, MovePeers>();
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<PlacementContext>(provider, localPeer, service.Logger("cluster")));
        services.AddSingleton<FaultClock>();
        services.AddSingleton<MoveCoordinator>();
        services.AddSingleton<MoveStarter>();
        services.AddSingleton<MoveFinisher>();
        services.AddSingleton<MoveSurvey>();
        services.AddSingleton<PlacementCommands>();
        services.AddSingleton<DepartureGuard>();
        services.AddSingleton<IJobHandler, PeerRepinner>();
        services.AddHostedService<RankHostedService>();
        services.AddHostedService<MoveWorker>();
        service.MapGrpc<PlacementApiService>();
    }
}
