using Cluster.Hosting;

namespace Cluster.Consensus.Routing;

/// <summary>Adds the look-ups behind the content gateway's <c>/routing/v1</c>.</summary>
internal static class RoutingRegistration
{
    public static void AddContentRouting(this IServiceCollection services)
    {
        services.AddSingleton<DaemonDirectory>();
        services.AddGrpcService<RoutingApiService>();
    }
}
