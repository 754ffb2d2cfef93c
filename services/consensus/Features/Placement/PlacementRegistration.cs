using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Pinset;

namespace Cluster.Consensus.Placement;

/// <summary>Adds repair, drain, maintenance and rebalance, and the runner of long jobs.</summary>
internal static class PlacementRegistration
{
    public static void AddMoves(this IServiceCollection services)
    {
        services.AddSingleton<IMovePeers, MovePeers>();
        services.AddSingleton<PlacementContext>();
        services.AddSingleton<FaultClock>();
        services.AddSingleton<MoveCoordinator>();
        services.AddSingleton<MoveStarter>();
        services.AddSingleton<MoveFinisher>();
        services.AddSingleton<MoveSurvey>();
        services.AddSingleton<PlacementCommands>();
        services.AddSingleton<IJobHandler, PeerRepinner>();
        services.AddSingleton<RankHandler>();
        services.AddPeerHandler(RankHandler.Method, static provider => provider.GetRequiredService<RankHandler>().HandleAsync);
        services.AddWorker<MoveStartWorker>();
        services.AddWorker<MoveFinishWorker>();
        services.AddGrpcService<PlacementApiService>();

        services.AddSingleton(static provider => new JobStore(provider.GetRequiredService<PinStore>().Database));
        services.AddSingleton<JobRunner>();
        services.AddWorker<JobWorker>();
    }
}
