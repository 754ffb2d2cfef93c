using Cluster.Consensus.Copies;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Placement;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>Adds the observers that write events, and their readers.</summary>
internal static class EventsRegistration
{
    public static void AddEvents(this IServiceCollection services, Identity identity)
    {
        services.AddSingleton<CopyDemand>();
        services.AddSingleton<EventFeed>();
        services.AddSingleton<WatchRunner>();
        services.AddWorker<CopyObserver>();
        services.AddSingleton(static provider => new HealingObserver(
            provider.GetRequiredService<PlacementContext>(),
            provider.GetRequiredService<CopyDemand>(),
            provider.GetRequiredService<ClusterScrubApiService>().ScrubAsync));
        services.AddWorker<HealingObserver>();
        services.AddWorker(static provider =>
        {
            var peers = new PeerObserver(provider.GetRequiredService<PlacementContext>());
            provider.GetRequiredService<AlertHandler>().Alerted += peers.OnAlert;
            return peers;
        });
        services.AddWorker(static provider =>
        {
            var scrubs = provider.GetRequiredService<ClusterScrubApiService>();
            var healings = provider.GetRequiredService<HealingObserver>();
            var jobs = new JobObserver(provider.GetRequiredService<PlacementContext>(), healings.FollowScrubAsync);
            scrubs.Started += jobs.OnScrubStarted;
            provider.GetRequiredService<JobRunner>().Completed += jobs.OnCompleted;
            provider.GetRequiredService<PlacementContext>().Jobs.Removed += jobs.OnJobRemoved;
            return jobs;
        });
        services.AddSingleton(provider => new WebhookSender(identity.Key, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<WebhookDependencies>();
        services.AddSingleton<WebhookRegistry>();
        services.AddHostedService(provider => provider.GetRequiredService<WebhookRegistry>());
        services.AddGrpcService<EventApiService>();
        services.AddGrpcService<WebhookApiService>();
        services.AddGrpcService<JournalApiService>();
    }
}
