using Cluster.Consensus.Alerts;

namespace Cluster.Consensus.Peerset;

/// <summary>Adds the descriptions of peers, their removal, and alerts about them.</summary>
internal static class MembersRegistration
{
    public static void AddMembers(this IServiceCollection services, ClusterOptions options)
    {
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LocalPeer>(
            provider, options.PeerName, () => provider.GetRequiredService<INetworkView>().Addresses));
        services.AddSingleton<DepartureGuard>();
        services.AddSingleton<PeerRemover>();
        services.AddSingleton<PeersetService>();
        services.AddSingleton<AlertList>();
        services.AddSingleton<AlertHandler>();
    }
}
