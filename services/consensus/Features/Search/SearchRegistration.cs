using Cluster.Hosting;

namespace Cluster.Consensus.Search;

/// <summary>Adds the search for pins.</summary>
internal static class SearchRegistration
{
    public static void AddSearch(this IServiceCollection services) => services.AddGrpcService<SearchApiService>();
}
