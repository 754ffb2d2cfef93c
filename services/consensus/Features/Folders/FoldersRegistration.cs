using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Folders;

/// <summary>Adds the folders, whose records order pins as their versions.</summary>
internal static class FoldersRegistration
{
    public static void AddFolders(this IServiceCollection services, ClusterOptions options)
    {
        services.AddSingleton<FolderFinder>();
        services.AddSingleton<FolderTurns>();
        services.AddSingleton<VersionCommitter>();
        services.AddSingleton<FolderCoordinator>();
        foreach (var method in new[] { FolderCoordinator.Method, FolderCoordinator.TurnMethod })
            services.AddPeerHandler(method, static provider => provider.GetRequiredService<FolderCoordinator>().HandleAsync);
        services.AddSingleton<ChangeStarter>();
        services.AddSingleton<VersionStager>();
        services.AddSingleton<VersionPurger>();
        services.AddGrpcService<FolderApiService>();
        services.AddGrpcService<FolderChangeApiService>();
        if (!options.FollowerMode)
            services.AddWorker<LimitWorker>();
    }
}
