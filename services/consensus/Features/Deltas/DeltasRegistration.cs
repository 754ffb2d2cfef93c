using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Adds the uploads that leave out the blocks of a base, and the pieces by which an upload can be resumed.</summary>
internal static class DeltasRegistration
{
    public static void AddDeltas(this IServiceCollection services, ClusterOptions options)
    {
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.BlockListService.BlockListServiceClient(channel));
        services.AddSingleton<BlockListHandler>();
        services.AddPeerStreamHandler(
            BlockListHandler.Method, static provider => provider.GetRequiredService<BlockListHandler>().HandleAsync);
        services.AddSingleton<PieceClock>();
        services.AddSingleton<UploadStore>();
        services.AddSingleton<PieceAvailability>();
        services.AddSingleton<ResumableStore>();
        services.AddSingleton<SourceHasher>();
        services.AddSingleton<UploadCloser>();
        services.AddSingleton<DeltaPlanner>();
        services.AddSingleton<DeltaCommitter>();
        services.AddGrpcService<DeltaApiService>();
        services.AddGrpcService<UploadApiService>();
        if (options.FollowerMode)
            return;
        services.AddWorker<UploadExpirer>();
        services.AddWorker<PieceAdopter>();
    }
}
