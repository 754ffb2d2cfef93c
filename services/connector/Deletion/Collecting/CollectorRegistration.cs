using Cluster.Hosting;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using KuboRpc;

namespace Cluster.Connector.Deletion;

/// <summary>Adds the collection by the peer. It needs the <see cref="BlockFolder"/> of the peer's own Kubo.</summary>
internal static class CollectorRegistration
{
    private const string NotesFileName = "unpinned-roots";

    public static void AddCollector(this ServiceBuilder service, BlockFolder folder, ILogger logger)
    {
        // Without scrubs, the blocks that were never pinned must still go at some time.
        var interval = service.Configuration.Replicas.ScrubInterval.ToTimeSpan();
        var fullInterval = interval > TimeSpan.Zero ? interval : new ReplicasSection().ScrubInterval.ToTimeSpan();
        var trash = new BlockTrash(folder);
        service.Services.AddSingleton(trash);
        service.Services.AddSingleton(parts => new GarbageNotes(fullInterval, parts.GetRequiredService<TimeProvider>()));
        service.Services.AddHostedService(parts => new CollectorHostedService(
            trash, parts.GetRequiredService<GarbageNotes>(), Path.Combine(service.Context.Folder, NotesFileName), logger));
        if (service.Configuration.Kubo.Collector == KuboSection.PeerCollector)
            service.Services.AddSingleton<IOwnKubo>(parts => new OwnKubo(parts.GetRequiredService<KuboClient>(), folder, trash));
    }
}
