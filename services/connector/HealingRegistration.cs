using System.Diagnostics.Metrics;
using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Clients;
using Cluster.Connector.Healing;
using Cluster.Connector.HostedServices;
using Cluster.Connector.Reading;
using Cluster.Connector.Services;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Stores;
using KuboRpc;

namespace Cluster.Connector;

/// <summary>Adds the verification and healing of copies, and the reading of blocks and of hashed files.</summary>
internal static class HealingRegistration
{
    public static void AddHealing(this ServiceBuilder service, ILogger logger)
    {
        var rate = service.Configuration.Replicas.ScrubBytesPerSecond;
        var consensus = service.Context.Channels.For(ServiceName.Consensus);
        var peers = new PeerBlockClient(consensus, TimeProvider.System);
        service.Services.AddSingleton<IBlockRepository, KuboBlockRepository>();
        service.Services.AddSingleton<IHealingJournal>(_ => new HealingJournal(Path.Combine(service.Context.Folder, "healing"), logger));
        service.Services.AddSingleton<PinSuspender>();
        service.Services.AddSingleton<ContentVerifier>();
        service.Services.AddSingleton(parts => new HashChecks(
            parts.GetRequiredService<BlockIndex>(),
            parts.GetRequiredService<KuboClient>(),
            new(service.Context.Channels.For(ServiceName.Tracker)),
            parts.GetRequiredService<TimeProvider>(),
            parts.GetService<BlockFolder>() is { } folder ? hash => HashChecks.GetFileSize(folder, hash) : null));
        service.Services.AddSingleton(parts => new KnownDamage(
            new(service.Context.Channels.For(ServiceName.Tracker)),
            parts.GetRequiredService<TimeProvider>(),
            logger,
            parts.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping));
        service.Services.AddSingleton(parts => new ScrubThrottle(rate, parts.GetRequiredService<TimeProvider>()));
        service.Services.AddSingleton(parts =>
        {
            var source = parts.GetRequiredService<SpareBlocks>().Before(peers.FetchAsync);
            var healer = new ContentHealer(parts.GetRequiredService<IBlockRepository>(), parts.GetRequiredService<PinSuspender>(), source)
            {
                LongWay = parts.GetRequiredService<LongWayNotice>(),
            };
            var healed = parts.GetRequiredService<Meter>().CreateCounter<long>(
                "ipfscluster_blocks_healed_total", description: "Total number of missing or corrupt blocks that were replaced");
            healer.BlockHealed += () => healed.Add(1);
            return healer;
        });
        service.Services.AddSingleton<SpareBlocks>();
        service.Services.AddSingleton<LongWayNotice>();
        service.Services.AddSingleton(parts => new UploadHealer(
            parts.GetRequiredService<ContentVerifier>(),
            parts.GetRequiredService<ContentHealer>(),
            parts.GetRequiredService<SpareBlocks>(),
            new ScrubTrigger(consensus, parts.GetRequiredService<TimeProvider>(), logger).StartAsync));
        service.Services.AddHostedService(parts =>
        {
            // Its counter is published from the start, not from the first check.
            _ = parts.GetRequiredService<ContentVerifier>();
            return ActivatorUtilities.CreateInstance<HealingWorker>(parts, logger);
        });
        service.MapGrpc<ContentApiService>();
        service.MapGrpc<HashingApiService>();
        service.MapGrpc<HealingApiService>();
        service.Services.AddSingleton<StoreInspector>();
        service.Services.AddSingleton(parts => new ExportInspector(
            parts.GetRequiredService<BlockIndex>(),
            parts.GetRequiredService<TimeProvider>(),
            logger,
            parts.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping));
        service.Services.AddSingleton(_ => new ClusterBlockClient(consensus, TimeProvider.System));
        service.Services.AddSingleton(new DownloadTurns(Math.Max(4, 2 * Environment.ProcessorCount), TimeProvider.System));
        service.Services.AddSingleton(parts => ActivatorUtilities.CreateInstance<HashedBlockSource>(parts, logger));
        service.Services.AddSingleton<HashedFileReader>();
        service.Services.AddSingleton(parts => new PathReader(parts.GetRequiredService<IBlockStore>(), logger));
        service.Services.AddSingleton<StoredBlockReader>();
        service.MapGrpc<StoredBlockApiService>();
    }
}
