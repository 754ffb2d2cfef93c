using System.Diagnostics.Metrics;
using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Clients;
using Cluster.Connector.Deletion;
using Cluster.Connector.Healing;
using Cluster.Connector.HostedServices;
using Cluster.Connector.Resuming;
using Cluster.Connector.Services;
using Cluster.Connector.Space;
using Cluster.Connector.Stalls;
using Cluster.Connector.Uploads;
using Cluster.Connector.Versions;
using Cluster.Connector.Volunteering;
using Cluster.Connector.Writing;
using Cluster.Hosting;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Stores;
using KuboRpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MonitorClient = Cluster.Contracts.V1.Monitor.MonitorClient;

namespace Cluster.Connector;

/// <summary>Puts the connector together.</summary>
internal static class ConnectorRegistration
{
    /// <summary>Adds the parts to a service.</summary>
    public static void Add(ServiceBuilder service)
    {
        var section = service.Configuration.IpfsHttp;
        var options = Options(section);
        var logger = service.Logger(ConnectorLog.Facility);
        var channels = service.Context.Channels;
        service.AnnounceStop(ConnectorLog.Facility, "stopping IPFS Connector");
        service.Services.AddSingleton(_ => new Meter("cluster-connector"));
        service.Services.AddSingleton(parts => new ConnectorObserver(parts.GetRequiredService<Meter>(), section.InformerTriggerInterval, logger));
        service.Services.AddSingleton(parts => new IpfsHealthWatcher(
            parts.GetRequiredService<KuboClient>(), parts.GetRequiredService<TimeProvider>(), logger));
        if (service.Context.Options.Variable(ServiceOptions.BlockFolderVariable) is { Length: > 0 } blocks
            && BlockFolder.TryOpen(blocks) is { } folder)
        {
            service.Services.AddSingleton(folder);
            service.AddCollector(folder, logger);
            service.AddWriting(folder, logger);
            service.AddPinResumer(folder, options.PinTimeout, logger);
            options = options with { Signature = $"{Guid.NewGuid():N}" };
        }

        service.Services.AddSingleton(parts => new KuboClient(options, parts.GetRequiredService<ConnectorObserver>(), parts.GetRequiredService<TimeProvider>()));
        service.Services.AddSingleton(parts =>
            new BlockTable(Path.Combine(service.Context.Folder, BlockTable.FolderName), parts.GetRequiredService<TimeProvider>(), logger));
        service.Services.AddSingleton(parts =>
            new BlockIndex(parts.GetRequiredService<IBlockStore>(), parts.GetRequiredService<BlockTable>()));
        service.Services.AddSingleton<FetchGate>();
        service.Services.AddSingleton(parts =>
            new UploadRecords(Path.Combine(service.Context.Folder, "uploads"), parts.GetRequiredService<TimeProvider>(), logger));
        service.Services.AddSingleton(parts => new Deleter(
            parts.GetRequiredService<KuboClient>(),
            parts.GetRequiredService<BlockIndex>(),
            parts.GetRequiredService<UploadRecords>(),
            parts.GetRequiredService<FetchGate>(),
            parts.GetRequiredService<TimeProvider>(),
            logger)
        {
            OwnKubo = parts.GetService<IOwnKubo>(),
            Garbage = parts.GetService<GarbageNotes>(),
        });
        service.Services.AddSingleton(parts => new PinKeeper(
            parts.GetRequiredService<KuboClient>(),
            parts.GetRequiredService<UploadRecords>(),
            parts.GetRequiredService<Deleter>(),
            new PinsetClient(
                channels.For(ServiceName.Consensus), channels.For(ServiceName.Tracker), parts.GetRequiredService<TimeProvider>(), logger),
            parts.GetRequiredService<TimeProvider>(),
            logger,
            parts.GetRequiredService<VersionPinner>())
        {
            Suspended = parts.GetRequiredService<PinSuspender>(),
        });
        service.Services.AddHostedService(parts => new ConnectorWorker(
            parts.GetRequiredService<KuboClient>(),
            parts.GetRequiredService<IpfsHealthWatcher>(),
            parts.GetRequiredService<PinKeeper>(),
            new InformerTrigger(parts.GetRequiredService<ConnectorObserver>(), new MonitorClient(channels.For(ServiceName.Monitor)), logger),
            logger));
        service.AddBlockStore();
        service.AddHealing(logger);
        service.AddStallGuard(options.PinTimeout, logger);
        service.AddVersionPinner(options.PinTimeout);
        service.AddVolunteering(logger);
        service.MapGrpc<FileApiService>();
        service.MapGrpc<BlockListApiService>();
        service.MapGrpc<IpnsApiService>();
        service.MapGrpc<ExposureApiService>();
        service.MapGrpc<ConnectorService>();
        service.Services.AddSingleton(parts => new UploadTracker(parts.GetRequiredService<TimeProvider>()));
        service.Services.AddSingleton(parts => new ConnectorService(
            parts.GetRequiredService<KuboClient>(),
            parts.GetRequiredService<IpfsHealthWatcher>(),
            parts.GetRequiredService<ConnectorObserver>(),
            parts.GetRequiredService<UploadTracker>(),
            parts.GetRequiredService<PinKeeper>(),
            CreateUploadKeeper(service, parts, logger),
            logger,
            parts.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping));
    }

    private static UploadKeeper CreateUploadKeeper(ServiceBuilder service, IServiceProvider parts, ILogger logger)
    {
        var (pins, timeProvider) = (parts.GetRequiredService<PinKeeper>(), parts.GetRequiredService<TimeProvider>());
        var client = parts.GetRequiredService<KuboClient>();
        var admission = new UploadAdmission(parts.GetRequiredService<UploadTracker>(), pins.Room, timeProvider)
        {
            PeerName = service.Configuration.Cluster.PeerName,
            FindSpaceUseAsync = pins.FindSpaceUseAsync,
            Slots = new(MemoryBudget.Current, token => client.ConfigKeyAsync("Import", token), timeProvider, logger),
            MakesRoom = service.Configuration.Replicas.GcInterval.ToTimeSpan() > TimeSpan.Zero
                && service.Context.Options.Variable(ServiceOptions.RepoGcClosedVariable) != "1",
        };
        return new(admission, pins, parts.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping)
        {
            Healer = parts.GetRequiredService<UploadHealer>().HealAsync,
            Blocks = parts.GetRequiredService<IBlockStore>(),
            Damage = parts.GetRequiredService<KnownDamage>(),
            Observer = parts.GetRequiredService<ConnectorObserver>(),
        };
    }

    private static KuboOptions Options(Model.Configuration.IpfsHttpSection section)
    {
        try
        {
            return section.Options();
        }
        catch (FormatException failure)
        {
            throw new StartupException("creating IPFS Connector component", $"ipfs_connector.ipfshttp: {failure.Message}", failure);
        }
    }
}
