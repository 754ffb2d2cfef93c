using Cluster.Consensus.Copies;
using Cluster.Consensus.Figures;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Peerset;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>Adds the observers that write events, and their readers.</summary>
internal static class EventsRegistration
{
    public static void AddEvents(this IServiceCollection services, Identity identity)
    {
        services.AddSingleton<CopyDemand>();
        services.AddWorker<OwnerEventIndex>();
        services.AddSingleton<EventFeed>();
        services.AddSingleton<WatchRunner>();
        services.AddSingleton<IFailedPinSource, FailedPinSource>();
        services.AddWorker<CopyObserver>();
        services.AddSingleton<Membership>();
        services.AddWorker<MemberObserver>();
        services.AddWorker<RestartObserver>();
        services.AddSingleton<IRebalanceTracker, RebalanceTracker>();
        services.AddSingleton(static provider =>
        {
            var scrub = provider.GetRequiredService<ClusterScrubApiService>().ScrubAsync;
            return ActivatorUtilities.CreateInstance<HealingObserver>(provider, scrub);
        });
        services.AddWorker<HealingObserver>();
        services.AddWorker<MaintenanceObserver>();
        services.AddWorker<ReplacementObserver>();
        services.AddWorker(static provider =>
        {
            var peers = ActivatorUtilities.CreateInstance<PeerObserver>(provider);
            provider.GetRequiredService<AlertHandler>().Alerted += peers.OnAlert;
            return peers;
        });
        services.AddWorker(static provider =>
        {
            var scrubs = provider.GetRequiredService<ClusterScrubApiService>();
            var followScrub = provider.GetRequiredService<HealingObserver>().FollowScrubAsync;
            var jobs = ActivatorUtilities.CreateInstance<JobObserver>(provider, followScrub);
            scrubs.Started += jobs.OnScrubStarted;
            provider.GetRequiredService<JobRunner>().Completed += jobs.OnCompleted;
            provider.GetRequiredService<PinStore>().Jobs.Removed += jobs.OnJobRemoved;
            return jobs;
        });
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<WebhookSender>(provider, identity.Key));
        services.AddSingleton<WebhookDependencies>();
        services.AddSingleton<WebhookRegistry>();
        services.AddHostedService(provider => provider.GetRequiredService<WebhookRegistry>());
        services.AddGrpcService<EventApiService>();
        services.AddGrpcService<WebhookApiService>();
        services.AddGrpcService<JournalApiService>();
    }
}
