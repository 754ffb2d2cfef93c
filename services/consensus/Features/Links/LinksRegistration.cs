using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Libp2p;

namespace Cluster.Consensus.Links;

/// <summary>Adds signed links and upload URLs, and the checks for readers of the content gateway who bring a key.</summary>
internal static class LinksRegistration
{
    public static void AddLinks(this IServiceCollection services, Identity identity, ClusterOptions options)
    {
        services.AddSingleton(provider =>
        {
            var consensus = provider.GetRequiredService<IConsensus>();
            return new UrlSigner(identity.Key, options.Secret, peer => consensus.IsTrusted(peer) && consensus.IsMember(peer));
        });
        services.AddGrpcService<SigningApiService>();
        services.AddSingleton<ReadablePins>();
        services.AddSingleton<SignedLinks>();
        services.AddGrpcService<LinkApiService>();
        services.AddGrpcService<ReaderApiService>();
    }
}
