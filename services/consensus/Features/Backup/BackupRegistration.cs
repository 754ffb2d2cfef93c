using Cluster.Hosting;

namespace Cluster.Consensus.Backup;

/// <summary>Adds the export of the pinset and its blocks for backups, and their restore.</summary>
internal static class BackupRegistration
{
    public static void AddBackup(this IServiceCollection services)
    {
        services.AddSingleton<BackupBlocks>();
        services.AddSingleton<ContentRestorer>();
        services.AddGrpcService<BackupApiService>();
    }
}
