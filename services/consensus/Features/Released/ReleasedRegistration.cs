using Cluster.Hosting;

namespace Cluster.Consensus.Released;

/// <summary>Adds the internal contracts that the public ones have replaced. Older gateways and users' programs still call them.</summary>
internal static class ReleasedRegistration
{
    public static void AddReleasedContracts(this IServiceCollection services)
    {
        services.AddGrpcService<CensusAdapter>();
        services.AddGrpcService<FiguresAdapter>();
        services.AddGrpcService<PlacementAdapter>();
        services.AddGrpcService<SearchAdapter>();
        services.AddGrpcService<UndoAdapter>();
    }
}
