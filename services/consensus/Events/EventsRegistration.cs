using Cluster.Consensus.Alerts;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Placement;
using Cluster.Hosting;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>Adds the observers that write events, and their readers.</summary>
internal static class EventsRegistration
{
    public static void AddEvents(this ServiceBuilder service, Identity identity)
    {
        var services = service.Services;
        services.AddSingleton<CopyDemand>();
        services.AddSingleton<EventFeed>();
        services.AddSingleton<WatchRunner>();
        services.AddSingleton<IEventObserver, CopyObserver>();
        services.AddSingleton<IEventObserver>(provider =>
        {
            var peers = new PeerObserver(provider.GetRequiredService<PlacementContext>());
            provider.GetRequiredService<AlertHandler>().Alerted += peers.OnAlert;
            return peers;
        });
        services.AddSingleton<IEventObserver>(provider =>
        {
            var scrubs = provider.GetRequiredService<ClusterScrubApiService>();
            var jobs = new JobObserver(provider.GetRequiredService<PlacementContext>(), scrubs.ScrubAsync);
            scrubs.Started += jobs.OnScrubStarted;
            provider.GetRequiredService<JobRunner>().Completed += jobs.OnCompleted;
            provider.GetRequiredService<PlacementContext>().Marks.Removed += jobs.OnMarkRemoved;
            return jobs;
        });
        services.AddHostedService<ObserverWorker>();
        services.AddSingleton(provider => new WebhookSender(identity.Key, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<WebhookDependencies>();
        services.AddSingleton<WebhookRegistry>();
        services.AddHostedService(provider => provider.GetRequiredService<WebhookRegistry>());
        service.MapGrpc<EventApiService>();
        service.MapGrpc<WebhookApiService>();
        service.MapGrpc<JournalApiService>();
    }
}
