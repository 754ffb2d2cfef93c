using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Backup;

/// <summary>Adds the export of the pinset and its blocks for backups, and their restore.</summary>
internal static class BackupRegistration
{
    public static void AddBackup(this IServiceCollection services)
    {
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.StoredBlockService.StoredBlockServiceClient(channel));
        services.AddSingleton<StoredBlocksHandler>();
        services.AddPeerStreamHandler(
            StoredBlocksHandler.Method, static provider => provider.GetRequiredService<StoredBlocksHandler>().HandleAsync);
        services.AddSingleton<BlockGatherer>();
        services.AddSingleton<ContentRestorer>();
        services.AddGrpcService<BackupApiService>();
        services.AddGrpcService<RestoreApiService>();
    }
}
