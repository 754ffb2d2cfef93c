using Cluster.Consensus.Alerts;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Events;
using Cluster.Consensus.Figures;
using Cluster.Consensus.HostedServices;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Placement;
using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Services;
using Cluster.Consensus.Status;
using Cluster.Consensus.Undo;
using Cluster.Consensus.Users;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Lifetime;
using Cluster.IpfsUploads;
using Cluster.Model.Configuration;
using Cluster.Model.PinningService;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus;

/// <summary>Puts the service together.</summary>
internal static class ConsensusRegistration
{
    internal static void Configure(ServiceBuilder service)
    {
        var configuration = service.Configuration;
        CheckComponents(configuration);
        var identity = IdentityLoader.Load(service.Context.Folder, service.Context.Options.Environment, Console.Error.WriteLine);
        var settings = SettingsOf(configuration) with { RepoGcClosed = service.Context.Options.Variable(ServiceOptions.RepoGcClosedVariable) == "1" };
        var logger = service.Logger("cluster");
        var metrics = new MetricCache(TimeProvider.System);
        var peering = PeeringOptions.From(configuration, identity, service.Context.Options);
        var network = new ClusterNetwork(peering, TimeProvider.System, service.Context.Loggers);
        var mode = PinsetDatabase.WithRecoveryAdvice(configuration, () => configuration.Consensus == "raft"
            ? new RaftMode(service, network, peering)
            : new CrdtMode(service, network, peering, metrics));
        var consensus = mode.Consensus;
        var database = consensus.State.Database;

        service.AnnounceStop(configuration.Consensus, "stopping Consensus component");
        var parts = service.Services;
        parts.AddSingleton(settings);
        parts.AddSingleton(consensus);
        parts.AddSingleton(consensus.State);
        parts.AddSingleton(network);
        parts.AddSingleton(p => new PeeringManager(
            network, peering, consensus, p.GetRequiredService<IRemotePeers>(), p.GetRequiredService<IPinTracker>(), p.GetRequiredService<MetricCache>(),
            token => p.GetRequiredService<IpfsSwarmConnector>().ConnectAsync(token), p.GetRequiredService<TimeProvider>(), service.Context.Loggers));
        parts.AddSingleton(p => new IpfsSwarmConnector(
            identity.Id, service.Context.Channels.For(ServiceName.Connector), p.GetRequiredService<PeersetService>().DescribeAllAsync,
            configuration.IpfsHttp.ConnectSwarmsDelay.ToTimeSpan(), p.GetRequiredService<TimeProvider>(), logger)
        {
            Repeats = service.Context.Options.Variable(ServiceOptions.IpfsNetworkVariable) == IpfsNetworks.Private,
        });
        parts.AddSingleton(network.Host);
        if (configuration.Metrics.EnableStats)
            parts.AddSingleton(new Libp2pMetrics(network.Host, network.Relay));
        parts.AddSingleton<IRemotePeers>(p => new RemotePeers(network.Host, p.GetRequiredService<TimeProvider>()));
        parts.AddSingleton<IPinTracker>(new PinTrackerClient(service.Context.Channels.For(ServiceName.Tracker)));
        parts.AddSingleton<IIpfsConnector>(new IpfsConnectorClient(
            service.Context.Channels.For(ServiceName.Connector), LocalIpfsDaemon.Create(service.Context, TimeProvider.System, logger)));
        parts.AddSingleton<IClusterDagReader, ClusterDagReader>();
        parts.AddSingleton(metrics);
        parts.AddSingleton<AlertList>();
        parts.AddSingleton<Readiness>();
        parts.AddSingleton<KnownMembers>();
        parts.AddSingleton(p => new ClusterLeaver(
            identity.Id, consensus, p.GetRequiredService<DepartureGuard>(), settings, p.GetRequiredService<Readiness>(), logger));
        if (settings.LeaveOnShutdown)
            parts.AddSingleton<IStopPreparation>(p => p.GetRequiredService<ClusterLeaver>());
        parts.AddSingleton(p => new LocalPeer(
            identity.Id, settings.PeerName, () => network.Addresses, consensus,
            p.GetRequiredService<IRemotePeers>(), p.GetRequiredService<IIpfsConnector>()));
        parts.AddSingleton<IPinAllocator>(p => new MetricAllocator(
            p.GetRequiredService<MetricCache>(), consensus, settings, p.GetRequiredService<TimeProvider>(), Random.Shared, logger)
        {
            IsClosed = peer => consensus.State.Marks.IsClosed(peer, TimeProvider.System),
        });
        parts.AddSingleton(p => new PinPlanner(
            consensus.State, p.GetRequiredService<IPinAllocator>(), settings, p.GetRequiredService<TimeProvider>(), logger));
        parts.AddSingleton(p => new UnpinPlanner(
            consensus.State, p.GetRequiredService<IClusterDagReader>(), p.GetRequiredService<PinPlanner>(), logger));
        service.AddPinning(identity.Id);
        parts.AddSingleton<PinInfoBuilder>();
        parts.AddSingleton<GlobalStatus>();
        parts.AddSingleton<GlobalStatusListing>();
        parts.AddSingleton<PinningRequestIds>();
        parts.AddSingleton<PinningRequestOperations>();
        parts.AddSingleton<UnfinishedContents>();
        parts.AddSingleton<PinningRequestList>();
        parts.AddSingleton<DelegateSelector>();
        parts.AddSingleton(new ClosestPeerSelector(identity.Id, consensus));
        parts.AddSingleton<IJobHandler>(p => new PinExpirer(
            consensus, p.GetRequiredService<UnpinPlanner>(), p.GetRequiredService<ClosestPeerSelector>(), settings,
            p.GetRequiredService<TimeProvider>(), p.GetRequiredService<IExpiryClock>(), logger));
        parts.AddSingleton<IExpiryClock>(p => new MajorityClock(
            identity.Id, consensus, p.GetRequiredService<KnownMembers>(), metrics,
            () => p.GetRequiredService<PeeringManager>().Metrics.ClockLead, p.GetRequiredService<TimeProvider>()));
        parts.AddSingleton(p => new JobRunner(
            new JobStore(consensus.State.Database), p.GetServices<IJobHandler>(), p.GetRequiredService<TimeProvider>(), logger));
        parts.AddSingleton(p => new PeerRemover(
            identity.Id, consensus, p.GetRequiredService<IRemotePeers>(), p.GetRequiredService<JobRunner>(), metrics, settings,
            p.GetRequiredService<DepartureGuard>(), p.GetRequiredService<TimeProvider>(), logger));
        parts.AddSingleton<PeersetService>();
        parts.AddSingleton<AlertHandler>();
        parts.AddSingleton<ClusterServiceDependencies>();
        parts.AddSingleton<PeerRpcDependencies>();

        // Started in this order and stopped in the reverse one: the state is the last to go.
        parts.AddHostedService(p => new StateHostedService(
            consensus, database, p.GetRequiredService<PeeringManager>(), p.GetRequiredService<ClusterLeaver>(), metrics, logger, service.Context.Options.Supervised));
        if (database.HasUnverifiedTables)
        {
            parts.AddHostedService(p => new TableVerificationWorker(
                database, service.Context, p.GetRequiredService<IHostApplicationLifetime>(), p.GetRequiredService<TimeProvider>(), logger));
        }

        parts.AddHostedService<JobWorker>();
        parts.AddHostedService<PeerRpcHostedService>();
        service.AddCensus();
        service.MapGrpc<Search.SearchApiService>();
        service.AddFigures();
        service.AddUndo();
        service.AddCopies();
        parts.AddHostedService(p => new PeeringHostedService(p.GetRequiredService<PeeringManager>(), p.GetRequiredService<Readiness>()));
        mode.AddHostedServices(parts);
        service.AddPlacement(identity.Id);
        service.AddEvents(identity);
        service.AddUsers(consensus, network.Host, peering);
        parts.AddHostedService(p => p.GetRequiredService<IpfsSwarmConnector>());
        parts.AddHostedService(p => new IdleFlushWorker(consensus.State, p.GetRequiredService<TimeProvider>(), logger));
        parts.AddHostedService(p => new MetricRelayWorker(
            service.Context.Channels.For(ServiceName.Monitor), p.GetRequiredService<PeeringManager>().Metrics,
            p.GetRequiredService<TimeProvider>(), p.GetRequiredService<ILoggerFactory>())
        {
            IsWithheld = p.GetRequiredService<PlacementContext>().IsWithheld,
        });
        parts.AddHostedService(p => new MonitorWatcher(
            service.Context.Channels.For(ServiceName.Monitor), p.GetRequiredService<MetricCache>(), p.GetRequiredService<AlertHandler>(),
            p.GetRequiredService<TimeProvider>(), p.GetRequiredService<ILoggerFactory>()));
        parts.AddHostedService(p => new PeersetWatcher(
            identity.Id, consensus, p.GetRequiredService<ClusterLeaver>(), configuration.Cluster.PeerWatchInterval.ToTimeSpan(),
            p.GetRequiredService<Readiness>(), service.Context, p.GetRequiredService<IHostApplicationLifetime>(), p.GetRequiredService<TimeProvider>(), logger));
        parts.AddHostedService(p => new StateSyncWorker(
            p.GetRequiredService<JobRunner>(), p.GetRequiredService<Readiness>(), settings, p.GetRequiredService<TimeProvider>(), logger));
        parts.AddHostedService(p => new PinSettlingWorker(
            consensus, p.GetRequiredService<Readiness>(), settings, p.GetRequiredService<TimeProvider>(), logger));
        parts.AddHostedService(p => new StartupWorker(
            consensus, p.GetRequiredService<IIpfsConnector>(), p.GetRequiredService<LocalPeer>(), p.GetRequiredService<Readiness>(),
            p.GetRequiredService<TimeProvider>(), logger, service.Context.Options.Supervised));

        service.MapGrpc<ClusterService>();
        service.MapGrpc<SetupApiService>();
        service.MapGrpc<StateService>();
        service.MapGrpc<PeerNetworkService>();
        service.MapGrpc<PinningApiService>();
    }

    /// <summary>Rejects configurations that v1.1.6 rejects.</summary>
    private static void CheckComponents(ClusterConfiguration configuration)
    {
        if (configuration.Consensus.Length == 0)
            throw new StartupException("creating state manager", "could not determine the consensus component");
        if (!configuration.RunsDiskInformer && !configuration.RunsPinQueueInformer && !configuration.RunsTagsInformer)
            throw new StartupException("starting cluster", "no informers are passed");
    }

    private static ClusterOptions SettingsOf(ClusterConfiguration configuration)
    {
        var cluster = configuration.Cluster;
        return new ClusterOptions
        {
            PeerName = cluster.PeerName,
            DefaultReplication = cluster.Replication,
            FollowerMode = cluster.FollowerMode,
            DisableRepinning = cluster.DisableRepinning,
            RepairDelay = configuration.Replicas.RepairDelay.ToTimeSpan(),
            ConcurrentMoves = configuration.Replicas.ConcurrentMoves,
            AutoRebalance = configuration.Replicas.AutoRebalance,
            LeaveOnShutdown = cluster.LeaveOnShutdown,
            PinOnlyOnTrustedPeers = cluster.PinOnlyOnTrustedPeers,
            PinOnlyOnUntrustedPeers = cluster.PinOnlyOnUntrustedPeers,
            StateSyncInterval = cluster.StateSyncInterval.ToTimeSpan(),
            AllocateBy = configuration.AllocateBy,
        };
    }
}
