using Cluster.Consensus.Clients;
using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Lifetime;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Peering;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Placement;
using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Services;
using Cluster.Consensus.Serving;
using Cluster.Consensus.Stores;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using Cluster.IpfsUploads;
using Cluster.Model.Configuration;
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
        var recorder = new PinsetRecorder(service.Context, logger);
        var metrics = new MetricCache(TimeProvider.System);
        var peering = PeeringOptions.From(configuration, identity, service.Context.Options);
        settings = settings with { JoinAddresses = peering.GetJoinAddresses(identity.Id) };
        settings = settings with { SupervisedNetwork = service.Context.Options.Variable(ServiceOptions.IpfsNetworkVariable) };
        settings = settings with { IsFirstStart = recorder.IsFirstStart && string.IsNullOrEmpty(settings.SupervisedNetwork) };
        var workers = new WorkerRunner(Failures.IsExpected, AlignedTimeProvider.From(TimeProvider.System), logger);
        var network = new ClusterNetwork(peering, TimeProvider.System, service.Context.Loggers) { Workers = workers };
        service.Services.AddSingleton(new MachineWatcher(network.Host, metrics, MachineWatcher.ReadBootId()));
        var mode = PinsetDatabase.WithRecoveryAdvice(configuration, () => configuration.Consensus == "raft"
            ? new RaftMode(service, network, peering)
            : new CrdtMode(service, network, peering, metrics));
        var consensus = mode.Consensus;
        if (network.Relay is { } relay && !settings.FollowerMode)
            relay.MayDetour = consensus.IsTrusted;
        var database = consensus.State.Database;
        recorder.RecordOpened(consensus.State);
        service.AddStores(recorder, logger);

        service.AnnounceStop(configuration.Consensus, "stopping Consensus component");
        var parts = service.Services;
        parts.AddSingleton(logger);
        parts.AddSingleton(workers);
        parts.AddSingleton(Random.Shared);
        parts.AddSingleton<IErrorTranslator, ErrorTranslator>();
        parts.AddSingleton(consensus);
        parts.AddSingleton(metrics);
        parts.AddSingleton<IPinTracker>(new PinTrackerClient(service.Context.Channels.For(ServiceName.Tracker)));
        parts.AddSingleton<IIpfsConnector>(new IpfsConnectorClient(
            service.Context.Channels.For(ServiceName.Connector), LocalIpfsDaemon.Create(service.Context, TimeProvider.System, logger)));
        AddNetwork(service, network, peering, consensus);
        parts.AddSingleton(p => new ClusterLeaver(
            identity.Id, consensus, p.GetRequiredService<DepartureGuard>(), settings, p.GetRequiredService<Readiness>(), logger)
        {
            OnFailure = () => service.Context.ExitCode = 1,
        });
        if (settings.LeaveOnShutdown)
            parts.AddSingleton<IStopPreparation>(p => p.GetRequiredService<ClusterLeaver>());
        parts.AddSingleton<PeerRpcDependencies>();

        // Started in this order and stopped in the reverse one: the state is the last to go.
        parts.AddHostedService(p => new StateHostedService(
            consensus, database, p.GetRequiredService<PeeringManager>(), p.GetRequiredService<ClusterLeaver>(), metrics, logger, service.Context.Options.Supervised));
        if (database.HasUnverifiedTables)
            parts.AddWorker(p => ActivatorUtilities.CreateInstance<TableVerificationWorker>(p, database));
        parts.AddHostedService<JobShutdown>();

        // The handlers come before the host listens: a peer without them would count as v1.1.6.
        parts.AddHostedService<PeerRpcHostedService>();
        parts.AddHostedService<Libp2pPeerListener>();
        parts.AddSingleton(p => ActivatorUtilities.CreateInstance<LocalIpfsGateway>(p, configuration));
        parts.AddSingleton(p => new ContentAccess(
            configuration, IpfsNetworkProbe.Create(service.Context, p.GetRequiredService<TimeProvider>())));
        parts.AddHostedService<ContentProtocol>();
        parts.AddSingleton<TunnelListener>();
        parts.AddHostedService<PeeringHostedService>();
        mode.AddHostedServices(parts);
        parts.AddFeatures(identity, settings);
        AddWorkers(service);
        parts.AddHostedService(p => new StartupWorker(
            consensus, p.GetRequiredService<IIpfsConnector>(), p.GetRequiredService<LocalPeer>(), p.GetRequiredService<Readiness>(),
            p.GetRequiredService<TimeProvider>(), logger, service.Context.Options.Supervised)
        {
            // Without a supervisor, the tracker may start at any time.
            BeforeReady = service.Context.Options.Supervised
                ? p.GetRequiredService<Copies.CollectionPermission>().RecordOriginAsync
                : static _ => Task.CompletedTask,
        });

        service.MapGrpc<ClusterService>();
        service.MapGrpc<SetupApiService>();
        service.MapGrpc<StateService>();
        service.MapGrpc<PeerNetworkService>();
        service.MapGrpc<TunnelApiService>();
    }

    /// <summary>Adds a network and the parts that keep it connected. Tests run them without the rest of the service.</summary>
    internal static void AddPeering(
        IServiceCollection parts, ClusterNetwork network, PeeringOptions peering, ILoggerFactory loggers,
        Func<IServiceProvider, CancellationToken, Task> connectDaemons)
    {
        parts.AddSingleton(network);
        parts.AddSingleton(network.Host);
        parts.AddSingleton<IRemotePeers>(p => new RemotePeers(network.Host, p.GetRequiredService<TimeProvider>()));
        parts.AddSingleton(p => new PeeringManager(
            network, peering, p.GetRequiredService<IConsensus>(), p.GetRequiredService<IRemotePeers>(), p.GetRequiredService<IPinTracker>(),
            p.GetRequiredService<MetricCache>(), token => connectDaemons(p, token), p.GetRequiredService<TimeProvider>(), loggers));
    }

    /// <summary>Adds the libp2p side of the interfaces through which the features reach other peers.</summary>
    private static void AddNetwork(ServiceBuilder service, ClusterNetwork network, PeeringOptions peering, IConsensus consensus)
    {
        var (parts, configuration) = (service.Services, service.Configuration);
        AddPeering(
            parts, network, peering, service.Context.Loggers, (p, token) => p.GetRequiredService<IpfsSwarmConnector>().ConnectAsync(token));
        parts.AddSingleton(p => new IpfsSwarmConnector(
            network.Host.Id, service.Context.Channels.For(ServiceName.Connector), p.GetRequiredService<PeersetService>().DescribeAllAsync,
            configuration.IpfsHttp.ConnectSwarmsDelay.ToTimeSpan(), p.GetRequiredService<TimeProvider>(), p.GetRequiredService<ILogger>())
        {
            Repeats = service.Context.Options.Variable(ServiceOptions.IpfsNetworkVariable) == IpfsNetworks.Private,
            ListDaemons = () => p.GetRequiredService<MetricCache>().ListOtherDaemons(network.Host.Id),
        });
        if (configuration.Metrics.EnableStats)
            parts.AddSingleton(new Libp2pMetrics(network.Host, network.Relay));
        parts.AddSingleton<IPeerTransport, Libp2pPeerTransport>();
        parts.AddSingleton<INetworkView, NetworkView>();
        parts.AddSingleton(p => new ClosureWatcher(network.Host, consensus.State.Access, consensus.IsTrusted, peering.ClusterName)
        {
            WasClosed = p.GetRequiredService<PinsetRecorder>().WasClosed,
            Remember = p.GetRequiredService<PinsetRecorder>().RecordClosure,
            OnFirstContact = p.GetRequiredService<PinsetRecorder>().RecordContact,
            AwaitsCluster = p.GetRequiredService<PinsetRecorder>().AwaitsCluster,
        });
        parts.AddSingleton<IClosureWatcher>(p => p.GetRequiredService<ClosureWatcher>());
    }

    /// <summary>Adds the workers of the process itself, and the host of all registered workers.</summary>
    private static void AddWorkers(ServiceBuilder service)
    {
        var parts = service.Services;
        parts.AddWorker<ClosureWatcher>();
        parts.AddWorker(static p =>
            ActivatorUtilities.CreateInstance<DepartedPeerWorker>(p, p.GetRequiredService<PeeringManager>().Peerstore));
        parts.AddWorker<IdleFlushWorker>();
        parts.AddWorker<DatabaseFailureWatcher>();
        parts.AddWorker(p => ActivatorUtilities.CreateInstance<PeersetWatcher>(p, service.Configuration.Cluster.PeerWatchInterval.ToTimeSpan()));
        if (service.Configuration.IpfsHttp.ConnectSwarmsDelay > Model.GoDuration.Zero)
        {
            parts.AddWorker<IpfsSwarmConnector>();
            parts.AddWorker(static p => p.GetRequiredService<IpfsSwarmConnector>().CreateHealthWatcher());
        }

        var monitor = service.Context.Channels.For(ServiceName.Monitor);
        parts.AddSingleton(p => ActivatorUtilities.CreateInstance<MonitorWatcher>(p, monitor));
        parts.AddWorker(static p => p.GetRequiredService<MonitorWatcher>().CreateMetricWatcher());
        parts.AddWorker(static p => p.GetRequiredService<MonitorWatcher>().CreateAlertWatcher());
        parts.AddWorker(p => new MetricRelay(
            monitor, p.GetRequiredService<PeeringManager>().Metrics, p.GetRequiredService<TimeProvider>(), p.GetRequiredService<ILogger>())
        {
            IsWithheld = p.GetRequiredService<PlacementReader>().IsWithheld,
        }.CreateWorker());
        parts.AddHostedService(p =>
        {
            var readiness = p.GetRequiredService<Readiness>();
            p.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(readiness.SetStopping);
            return new WorkerHost(p.GetRequiredService<WorkerRunner>(), p.GetServices<IWorker>(), readiness.WhenReady);
        });
    }

    /// <summary>Rejects configurations that v1.1.6 rejects.</summary>
    private static void CheckComponents(ClusterConfiguration configuration)
    {
        if (configuration.Consensus.Length == 0)
            throw new StartupException("creating state manager", "could not determine the consensus component");
        if (!configuration.RunsDiskInformer && !configuration.RunsPinQueueInformer && !configuration.RunsTagsInformer)
            throw new StartupException("starting cluster", "no informers are passed");
    }

    internal static ClusterOptions SettingsOf(ClusterConfiguration configuration)
    {
        var cluster = configuration.Cluster;
        return new ClusterOptions
        {
            PeerName = cluster.PeerName,
            Secret = cluster.Secret,
            DefaultReplication = cluster.Replication,
            FollowerMode = cluster.FollowerMode,
            DisableRepinning = cluster.DisableRepinning,
            NamesSecretPath = configuration.ContentApi.NamesSecretPath,
            GatewayAccess = ContentProtection.GetAccess(configuration),
            TrustsAllPeers = configuration.Consensus != "crdt" || configuration.Crdt.TrustAll,
            Replicas = configuration.Replicas,
            LeaveOnShutdown = cluster.LeaveOnShutdown,
            PinOnlyOnTrustedPeers = cluster.PinOnlyOnTrustedPeers,
            PinOnlyOnUntrustedPeers = cluster.PinOnlyOnUntrustedPeers,
            ConnectsIpfsDaemons = configuration.IpfsHttp.ConnectSwarmsDelay > Model.GoDuration.Zero,
            ServesPinningService = configuration.RunsPinSvcApi,
            StateSyncInterval = cluster.StateSyncInterval.ToTimeSpan(),
            AllocateBy = configuration.AllocateBy,
        };
    }
}
