using Cluster.Consensus.Serving;
using Cluster.Hosting;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Sites;

/// <summary>Adds web sites, their versions and denials.</summary>
internal static class SitesRegistration
{
    public static void AddSites(this IServiceCollection services, ClusterOptions options)
    {
        services.AddSingleton<SiteStore>();
        services.AddSingleton<SiteAdministration>();
        services.AddSingleton<SitePublisher>();
        services.AddSingleton<SiteMapper>();
        services.AddSingleton<VersionCopies>();
        services.AddSingleton<VersionChecker>();
        services.AddSingleton<PromotionWorker>();
        services.AddSingleton<DenialAdministration>();
        services.AddSingleton<IServedNames, ServedSites>();
        services.AddSingleton<IDenials, ServedSites>();
        services.AddGrpcService<SiteApiService>();
        services.AddGrpcService<DenialApiService>();
        services.AddWorker<SiteObserver>();
        if (options.FollowerMode)
            return;
        services.AddWorker<PromotionWorker>();
        services.AddWorker<PruningWorker>();
    }
}
