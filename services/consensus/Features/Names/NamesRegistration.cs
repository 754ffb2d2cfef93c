using Cluster.Consensus.Sites;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Names;

/// <summary>Adds the IPNS names of sites, and the following of other people's names.</summary>
internal static class NamesRegistration
{
    public static void AddNames(this IServiceCollection services, ClusterOptions options)
    {
        services.AddSingleton<SiteNames>();
        services.AddSingleton<NameDiagnosis>();
        services.AddSingleton<ISiteNames>(static provider => provider.GetRequiredService<SiteNames>());
        if (options.FollowerMode)
            return;
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.IpnsService.IpnsServiceClient(channel));
        services.AddSingleton<NameWriter>();
        services.AddWorker<NameAnnouncer>();
        services.AddWorker<NameFollower>();
        if (options.NamesSecretPath.Length > 0)
            services.AddWorker<NameSigner>();
    }
}
