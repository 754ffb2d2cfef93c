using Cluster.Hosting;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peerset;

/// <summary>Adds the descriptions of peers, their removal, and alerts about them.</summary>
internal static class PeersetRegistration
{
    public static void AddPeerset(this IServiceCollection services, ClusterOptions options)
    {
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LocalPeer>(
            provider, options.PeerName, () => provider.GetRequiredService<INetworkView>().Addresses));
        services.AddSingleton<PeerRemover>();
        services.AddSingleton<PeersetService>();
        services.AddSingleton<AlertList>();
        services.AddSingleton<AlertHandler>();
        if (!options.ConnectsIpfsDaemons)
            return;
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.Connector.ConnectorClient(channel));
        services.AddWorker<IpfsPeeringWorker>();
    }
}
