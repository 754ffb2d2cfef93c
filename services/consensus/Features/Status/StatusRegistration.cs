using Cluster.Consensus.Clients;

namespace Cluster.Consensus.Status;

/// <summary>Adds the status of pins on all peers.</summary>
internal static class StatusRegistration
{
    public static void AddStatus(this IServiceCollection services)
    {
        services.AddSingleton<IClusterDagReader, ClusterDagReader>();
        services.AddSingleton<PinInfoBuilder>();
        services.AddSingleton<GlobalStatus>();
        services.AddSingleton<GlobalStatusListing>();
    }
}
