using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Users;

/// <summary>Adds users, keys and quotas.</summary>
internal static class UsersRegistration
{
    public static void AddUsers(this IServiceCollection services, ClusterOptions options)
    {
        // Keys and strengthenings came with the same version.
        services.AddSingleton(static provider => ActivatorUtilities.CreateInstance<UserAdministration>(
            provider, (PeerId peer) => provider.GetRequiredService<INetworkView>().HasAnnounced(peer, StateOperationKind.Strengthen)));
        services.AddSingleton<PendingRevocations>();
        services.AddSingleton<KeyUses>();
        services.AddSingleton<KeyCatchUp>();
        services.AddSingleton<Suspender>();
        services.AddSingleton<MemberExchange>();
        services.AddSingleton<ReservedNames>();
        services.AddPeerHandler(MemberExchange.Method, static provider => provider.GetRequiredService<MemberExchange>().HandleAsync);
        services.AddPeerHandler(KeyUses.Method, static provider => provider.GetRequiredService<KeyUses>().HandleAsync);
        services.AddSingleton<BlockFactsHandler>();
        services.AddPeerHandler(BlockFactsHandler.Method, static provider => provider.GetRequiredService<BlockFactsHandler>().HandleAsync);
        services.AddGrpcService<AccessApiService>();
        services.AddGrpcService<UserApiService>();
        if (options.FollowerMode)
            return;
        services.AddWorker<RevocationWorker>();
        services.AddSingleton<VersionComparer>();
        services.AddWorker<ComparisonWorker>();
        services.AddSingleton<RequestAuditor>();
        foreach (var queue in (SizeQueue[])[SizeQueue.Fetching, SizeQueue.Unmeasured])
            services.AddWorker(provider => ActivatorUtilities.CreateInstance<RequestAuditWorker>(provider, queue));
    }
}
