using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Reach;

/// <summary>Adds the check whether others can fetch the cluster's content.</summary>
internal static class ReachRegistration
{
    public static void AddReach(this IServiceCollection services)
    {
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.ExposureService.ExposureServiceClient(channel));
        services.AddSingleton<ExposureHandler>();
        services.AddPeerHandler(ExposureHandler.Method, static provider => provider.GetRequiredService<ExposureHandler>().HandleAsync);
        services.AddSingleton<PublicAccessChecker>();
        services.AddGrpcService<PublicAccessApiService>();
    }
}
