using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Adds both sides of the figures of peers.</summary>
internal static class FiguresRegistration
{
    public static void AddFigures(this IServiceCollection services)
    {
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.Tracker.TrackerClient(channel));
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.Connector.ConnectorClient(channel));
        services.AddServiceClient(ServiceName.Monitor, static channel => new V1.SeriesService.SeriesServiceClient(channel));
        services.AddSingleton<TrackerCountsHandler>();
        services.AddPeerHandler(
            TrackerCountsHandler.Method, static provider => provider.GetRequiredService<TrackerCountsHandler>().HandleAsync);
        services.AddSingleton<PeerFiguresReader>();
        services.AddSingleton<Census.IDetourSource>(static provider => provider.GetRequiredService<PeerFiguresReader>());
        services.AddSingleton<ClusterFigures>();
        services.AddSingleton<PeerDirectory>();
        services.AddSingleton<RepairOutlook>();
        services.AddSingleton<OverviewBuilder>();
        services.AddSingleton<SharedOverview>();
        services.AddWorker<HealthMetricsWorker>();
        services.AddGrpcService<FiguresApiService>();
        services.AddGrpcService<PeerApiService>();
        services.AddGrpcService<OverviewApiService>();
    }
}
