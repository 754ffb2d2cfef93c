using Cluster.Hosting;

namespace Cluster.Consensus.Commits;

/// <summary>Adds the steps of every upload, from the choice of its peers to its acknowledgement.</summary>
internal static class CommitsRegistration
{
    public static void AddCommits(this IServiceCollection services)
    {
        services.AddSingleton<PeerReach>();
        services.AddSingleton<UploadRouter>();
        services.AddSingleton<Substitutes>();
        services.AddSingleton<UploadConfirmer>();
        services.AddSingleton<ContentCommitter>();
        services.AddGrpcService<CommitApiService>();
        services.AddGrpcService<RestoreApiService>();
    }
}
