using Cluster.Connector.Deletion;
using Cluster.Connector.Healing;
using Cluster.Hosting;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using KuboRpc;

namespace Cluster.Connector.Writing;

/// <summary>Adds the writing of files. Its recovery runs whatever <c>kubo.block_access</c> is now.</summary>
internal static class WritingRegistration
{
    public static void AddWriting(this ServiceBuilder service, BlockFolder folder, ILogger logger)
    {
        service.Services.AddSingleton(parts => new BlockAnnouncer(parts.GetRequiredService<KuboClient>().AnnounceAsync, logger));
        service.Services.AddHostedService(static parts => parts.GetRequiredService<BlockAnnouncer>());
        service.Services.AddSingleton(parts =>
            new BlockFiles(folder, new LinuxBlockDisk(folder.Root), parts.GetRequiredService<BlockTrash>().Usage)
            {
                OnAdded = parts.GetRequiredService<BlockAnnouncer>().Add,

                // The healer depends on the store of blocks, so it is looked up late.
                OnReplaced = () => parts.GetRequiredService<ContentHealer>().CountHealed(),
            });
        service.Services.AddHostedService(parts => new RecoveryHostedService(parts.GetRequiredService<BlockFiles>(), logger));
        service.Services.AddSingleton<IWritingPermit>(parts =>
        {
            var client = parts.GetRequiredService<KuboClient>();
            var kubo = new OwnKubo(client, folder, parts.GetRequiredService<BlockTrash>());
            var announcer = parts.GetRequiredService<BlockAnnouncer>();
            var timeProvider = parts.GetRequiredService<TimeProvider>();
            return new WritingPermit(client, kubo, parts.GetRequiredService<BlockFiles>(), announcer, timeProvider, logger)
            {
                IsPublic = service.Context.Options.Variable(ServiceOptions.IpfsNetworkVariable) == IpfsNetworks.Public,
            };
        });
    }
}
