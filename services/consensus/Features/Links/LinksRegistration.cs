using Cluster.Hosting;

namespace Cluster.Consensus.Links;

/// <summary>Adds signed links, and the checks for readers of the content gateway who bring a key.</summary>
internal static class LinksRegistration
{
    public static void AddLinks(this IServiceCollection services)
    {
        services.AddSingleton<ReadablePins>();
        services.AddSingleton<SignedLinks>();
        services.AddGrpcService<LinkApiService>();
        services.AddGrpcService<ReaderApiService>();
    }
}
