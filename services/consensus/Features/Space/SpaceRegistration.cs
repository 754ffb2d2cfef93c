using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>Adds the settling of uploads and automatic garbage collection.</summary>
internal static class SpaceRegistration
{
    public static void AddSpace(this IServiceCollection services, ClusterOptions options)
    {
        services.AddServiceClient(ServiceName.Gateway, static channel => new V1.OpenUploadService.OpenUploadServiceClient(channel));
        services.AddSingleton<UploadRecoverer>();
        services.AddGrpcService<SettlingApiService>();
        services.AddPeerHandler(SettlingApiService.Method, static parts => parts.GetRequiredService<SettlingApiService>().HandleAsync);

        // A follower gets its settings from the cluster's publisher, who has no say over the rest of the follower's IPFS daemon.
        if (options.GcInterval <= TimeSpan.Zero || options.RepoGcClosed)
            return;
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.Connector.ConnectorClient(channel));
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.GraceService.GraceServiceClient(channel));
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.Tracker.TrackerClient(channel));
        services.AddGrpcService<FormerOwnerApiService>();
        services.AddSingleton<SpaceReader>();
        services.AddSingleton<CollectionRunner>();
        services.AddSingleton<RoomMaker>();
        services.AddSingleton<CollectionTurn>();
        services.AddPeerHandler(CollectionTurn.Method, static provider => provider.GetRequiredService<CollectionTurn>().HandleAsync);
        services.AddWorker<GarbageCollectionWorker>();
    }
}
