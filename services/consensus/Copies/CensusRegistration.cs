using Cluster.Consensus.Census;
using Cluster.Hosting;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Adds both sides of the census.</summary>
internal static class CensusRegistration
{
    /// <summary>Call before the libp2p host listens: a peer without the protocol counts as v1.1.6.</summary>
    public static void AddCensus(this ServiceBuilder service)
    {
        service.Services.AddSingleton(new V1.CopyReportService.CopyReportServiceClient(service.Context.Channels.For(ServiceName.Tracker)));
        service.Services.AddSingleton<LocalCopyReporter>();
        service.Services.AddSingleton<LegacyCopyReporter>();
        service.Services.AddSingleton<ICopyReportSource, CopyReportClient>();
        service.Services.AddSingleton<ICopyCensus, CopyCensus>();
        service.Services.AddHostedService<CopyReportHostedService>();
        service.MapGrpc<CensusApiService>();

        // The other peers do not report to a follower.
        if (service.Configuration.Cluster.FollowerMode)
            return;
        service.Services.AddHostedService(provider => new CensusMetricsWorker(
            provider.GetRequiredService<ICopyCensus>(),
            provider.GetRequiredService<Readiness>(),
            provider.GetRequiredService<TimeProvider>(),
            service.Logger("cluster")));
    }
}
