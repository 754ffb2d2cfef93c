using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Serving;

/// <summary>Adds what the gateway needs to read pinned content from its holders.</summary>
internal static class ServingRegistration
{
    public static void AddServing(this IServiceCollection services)
    {
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.FileService.FileServiceClient(channel));
        services.AddSingleton<SharedCatchUp>();
        services.AddSingleton<ContentLocator>();
        services.AddSingleton<SearchLimiter>();
        services.AddSingleton<HoldsHandler>();
        services.AddPeerHandler(HoldsHandler.Method, static provider => provider.GetRequiredService<HoldsHandler>().HandleAsync);
        services.AddSingleton<FilesHandler>();
        foreach (var method in new[] { FilesHandler.Method, FilesHandler.QueryMethod })
            services.AddPeerStreamHandler(method, static provider => provider.GetRequiredService<FilesHandler>().HandleAsync);
        services.AddGrpcService<ServingApiService>();
    }
}
