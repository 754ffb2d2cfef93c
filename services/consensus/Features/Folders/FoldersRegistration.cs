using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Folders;

/// <summary>Adds the folders, whose records order pins as their versions.</summary>
internal static class FoldersRegistration
{
    public static void AddFolders(this IServiceCollection services, ClusterOptions options)
    {
        services.AddSingleton<FolderFinder>();
        services.AddSingleton<FolderDeleter>();
        services.AddSingleton<FolderTurns>();
        services.AddSingleton<LimitJudge>();
        services.AddSingleton<VersionCommitter>();
        services.AddSingleton<FolderRecorder>();
        foreach (var method in new[] { FolderRecorder.Method, FolderRecorder.TurnMethod })
            services.AddPeerHandler(method, static provider => provider.GetRequiredService<FolderRecorder>().HandleAsync);
        services.AddSingleton<ChangeStarter>();
        services.AddSingleton<StagedRoots>();
        services.AddSingleton<VersionStager>();
        services.AddSingleton<VersionFinisher>();
        services.AddSingleton<VersionPurger>();
        services.AddSingleton<UploadPurger>();
        services.AddSingleton<EndingCalls>();

        // Both are resolved at their use, because the coordinator itself needs the features that call them.
        services.AddSingleton<UpdateRecorder>(static provider => (folder, scope, source, target, token) =>
            provider.GetRequiredService<FolderRecorder>().CallAsync(
                folder, scope, new() { Update = new() { Base = source.ToByteString(), Root = target.ToByteString() } }, token));
        services.AddSingleton<PurgeRecorder>(
            static provider => (root, token) => provider.GetRequiredService<VersionPurger>().EraseAsync(root, token));
        services.AddGrpcService<FolderApiService>();
        services.AddGrpcService<FolderChangeApiService>();
        if (!options.FollowerMode)
            services.AddWorker<LimitWorker>();
    }
}
