using Cluster.Hosting;

namespace Cluster.Consensus.Search;

/// <summary>Adds the search for pins.</summary>
internal static class SearchRegistration
{
    public static void AddSearch(this IServiceCollection services)
    {
        services.AddSingleton<TimedCensus>();
        services.AddSingleton<PinCounter>();
        services.AddSingleton<UnpinCheckerFactory>();
        services.AddSingleton<PinQueries>();
        services.AddGrpcService<UnpinCheckApiService>();
    }
}
