using Cluster.Consensus.Census;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Placement;

/// <summary>Adds repair, drain, maintenance and rebalance.</summary>
internal static class PlacementRegistration
{
    public static void AddPlacement(this IServiceCollection services)
    {
        services.AddSingleton<IMovePeers, MovePeers>();
        services.AddSingleton<PlacementReader>();
        services.AddSingleton<ClusterJobWriter>();
        services.AddSingleton<MoveCommitter>();

        // These two hold the state of the starter that owns them.
        services.AddTransient<Rebalancer>();
        services.AddTransient<Witnesses>();
        services.AddSingleton<FaultClock>();
        services.AddSingleton<IAwaitedReturns, AwaitedReturns>();
        services.AddSingleton<MoveCoordinator>();
        services.AddSingleton<MoveStarter>();
        services.AddSingleton<MoveFinisher>();
        services.AddSingleton<MoveSurvey>();
        services.AddSingleton<RemainingMajority>();
        services.AddSingleton<DepartureGuard>();
        services.AddSingleton<PlacementCommands>();
        services.AddSingleton<IJobHandler, PeerRepinner>();
        services.AddSingleton<RankHandler>();
        services.AddPeerHandler(RankHandler.Method, static provider => provider.GetRequiredService<RankHandler>().HandleAsync);
        services.AddSingleton<WitnessHandler>();
        services.AddPeerHandler(WitnessHandler.Method, static provider => provider.GetRequiredService<WitnessHandler>().HandleAsync);
        services.AddWorker<MoveStartWorker>();
        services.AddWorker<MoveFinishWorker>();
        services.AddWorker<UpdateClearingWorker>();
        services.AddSingleton<JobRequests>();
        services.AddGrpcService<JobApiService>();
    }
}
