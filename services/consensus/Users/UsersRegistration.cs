using Cluster.Consensus.Census;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Libp2p;

namespace Cluster.Consensus.Users;

/// <summary>Adds users, keys and quotas.</summary>
internal static class UsersRegistration
{
    public static void AddUsers(this ServiceBuilder service, IConsensus consensus, Libp2pHost host, PeeringOptions peering)
    {
        var (services, logger) = (service.Services, service.Logger("cluster"));

        // Keys and holds came with the same version.
        services.AddSingleton(provider => new UserAdministration(
            consensus,
            provider.GetRequiredService<PinOperations>(),
            provider.GetRequiredService<PinPlanner>(),
            peer => peer == host.Id || host.Peerstore.Protocols(peer).Contains(PeerCapabilities.GetProtocol(StateOperationKind.Hold)),
            provider.GetRequiredService<TimeProvider>(),
            logger));
        services.AddSingleton(_ => new ClosureWatcher(host, consensus.State.Access, consensus.IsTrusted, peering.ClusterName));
        services.AddHostedService(provider => provider.GetRequiredService<ClosureWatcher>());
        service.MapGrpc<AccessApiService>();
        service.MapGrpc<UserApiService>();
        if (service.Configuration.Cluster.FollowerMode)
            return;
        services.AddHostedService(provider => new RequestAuditWorker(
            new RequestAuditor(consensus, provider.GetRequiredService<PinOperations>(), provider.GetRequiredService<ICopyCensus>(), logger),
            consensus.State.Owners,
            provider.GetRequiredService<Readiness>(),
            provider.GetRequiredService<IExpiryClock>(),
            () => provider.GetRequiredService<PeeringManager>().Metrics.ClockLead,
            provider.GetRequiredService<TimeProvider>(),
            logger));
    }
}
