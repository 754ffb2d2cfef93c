using Cluster.Connector.Writing;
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
        var timeProvider = parts.GetRequiredService<TimeProvider>();
        var logger = service.Logger(ConnectorLog.Facility);
        if (service.Context.Options.Variable(ServiceOptions.IpfsNetworkVariable) is not { Length: > 0 })
            return UseApi("the peer does not run its IPFS daemon");
        if (parts.GetService<BlockFolder>() is not { } folder)
            return UseApi("Kubo does not keep its blocks in a flatfs");
        if (service.Configuration.Kubo.BlockAccess != KuboSection.FileAccess)
            return UseApi("kubo.block_access is api");
        if (!OperatingSystem.IsLinux())
            return UseApi("the peer opens the files of blocks only on Linux");
        var denylistFolders = service.Context.Options.Variable(ServiceOptions.DenylistFoldersVariable) ?? "";
        return new FileBlockStore(folder, UseApi(reason: ""), timeProvider, logger)
        {
            Denylists = new(denylistFolders.Split('\n', StringSplitOptions.RemoveEmptyEntries), timeProvider),
            Writing = (parts.GetRequiredService<BlockFiles>(), parts.GetRequiredService<IWritingPermit>()),
        };

        ApiBlockStore UseApi(string reason) => new(kubo, reason) { Logger = logger };
    }
}
