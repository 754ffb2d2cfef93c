using Cluster.Hosting;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using KuboRpc;

namespace Cluster.Connector.BlockStores;

/// <summary>Chooses the implementation of <see cref="IBlockStore"/>.</summary>
internal static class BlockStoreRegistration
{
    public static void AddBlockStore(this ServiceBuilder service) =>
        service.Services.AddSingleton<IBlockStore>(parts => Create(service, parts));

    private static IBlockStore Create(ServiceBuilder service, IServiceProvider parts)
    {
        var kubo = parts.GetRequiredService<KuboClient>();
        if (service.Context.Options.Variable(ServiceOptions.IpfsNetworkVariable) is not { Length: > 0 })
            return new ApiBlockStore(kubo, "the peer does not run its IPFS daemon");
        if (parts.GetService<BlockFolder>() is not { } folder)
            return new ApiBlockStore(kubo, "Kubo does not keep its blocks in a flatfs");
        if (service.Configuration.Kubo.BlockAccess != KuboSection.FileAccess)
            return new ApiBlockStore(kubo, "kubo.block_access is api");
        var logger = service.Logger(ConnectorLog.Facility);
        return new FileBlockStore(folder, new(kubo, reason: ""), parts.GetRequiredService<TimeProvider>(), logger);
    }
}
