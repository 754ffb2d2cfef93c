using Cluster.Consensus;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Services;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Storage;
using Cluster.Tracker;
using Cluster.Tracker.Services;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// One life of a peer, from its start to its kill. The features, the pinset, the CRDT and the tracker are those of the product, and they
/// talk through their gRPC contracts. The connector, the monitor and libp2p are simulated.
/// </summary>
internal sealed class PeerProcess : IHostApplicationLifetime, IDisposable
{
    private static readonly Type[] ClientTypes =
        [.. typeof(Contracts.V1.Empty).Assembly.GetExportedTypes().Where(type => type.IsSubclassOf(typeof(ClientBase)))];

    private readonly CancellationTokenSource _killed = new();
    private readonly SimCluster _cluster;
    private readonly SimLogger _logger;
    private readonly ServiceProvider _services;
    private readonly TrackerComponents _tracker;

    public PeerProcess(Machine machine, Database database)
    {
        Machine = machine;
        _cluster = machine.Cluster;
        _cluster.DisposeAtEnd(this);
        Clock = new SimClock(_cluster.Scheduler, () => machine.ClockError, Killed);
        _logger = new SimLogger(this);
        Channel = CreateChannel(Server.Find, GetLocalLatency);
        Connector = new SimConnector(this);
        Metrics = new MetricCache(Clock);
        Monitor = new SimMonitor(this, _logger);
        var pinset = PinStore.Open(database, new PinStoreOptions { HistoryTtl = TimeSpan.FromDays(1), TimeProvider = Clock });
        Raft = _cluster.Raft is null ? null : new SimRaftPeer(this, pinset, _logger, GetWriteDelay);
        Consensus = (IConsensus?)Raft?.Consensus ?? OpenCrdt(pinset);
        _services = CreateFeatures();
        _tracker = new TrackerComponents(
            Path.Combine(machine.Folder, "tracker"),
            _cluster.Settings.Tracker.Break(_cluster.BrokenFeature) with
            {
                CopyBeforeRelease = !machine.ReleasesAtOnce,
                IsFollower = machine.IsFollower,
                GcInterval = GcInterval,
                StoreCounters = _cluster.BrokenFeature == BrokenFeature.DisksInheritHashes ? null : new SimStoreCounters(this),
                RunningTimeInterval = TimeSpan.FromSeconds(10),
                Share = machine.IsVolunteer ? new(machine.Budget, Path.Combine(machine.Folder, "share"), machine.Peer) : null,
            },
            new Tracker.LocalPeer(machine.Id.ToBytes(), machine.ToString()),
            Channel,
            Channel,
            Clock,
            _logger);
        object[] trackerServices =
        [
            _tracker.Service, _tracker.KeptRoots, _tracker.Reports, _tracker.Scrubs, _tracker.Copies, _tracker.Spare,
            _tracker.Space, new GraceApiService(_tracker.Tracker, _tracker.Removed), new SizeApiService(_tracker.Tracker),
            new HeldCopyApiService(_tracker.Tracker),
        ];
        foreach (var service in trackerServices.Concat(Connector.CreateServices()))
            Server.Add(service);
        Server.Add(new SimShareSizes(this));
        Array.ForEach(BrokenDeletions.CreateServices(_cluster.BrokenFeature), Server.Add);
    }

    /// <summary>Raised after each write to the pinset.</summary>
    public event Action? Written;

    public Machine Machine { get; }

    public TimeProvider Clock { get; }

    public InProcessServer Server { get; } = new();

    /// <summary>Reaches all services of this peer.</summary>
    public CallInvoker Channel { get; }

    public SimConnector Connector { get; }

    public MetricCache Metrics { get; }

    public SimMonitor Monitor { get; }

    /// <summary>What runs in place of the tracker and the features on a machine with v1.1.6; otherwise null.</summary>
    public OlderPeer? Older => field ??= Machine.IsOlder ? new(this) : null;

    public IConsensus Consensus { get; }

    public CrdtConsensus Crdt => (CrdtConsensus)Consensus;

    /// <summary>Null in CRDT mode.</summary>
    public SimRaftPeer? Raft { get; }

    public CancellationToken Killed => _killed.Token;

    public bool IsAlive => !_killed.IsCancellationRequested;

    CancellationToken IHostApplicationLifetime.ApplicationStarted => new(canceled: true);

    // A kill is not announced.
    CancellationToken IHostApplicationLifetime.ApplicationStopping => CancellationToken.None;

    CancellationToken IHostApplicationLifetime.ApplicationStopped => CancellationToken.None;

    private WorkerRunner Workers => Raft?.Consensus.Workers ?? Crdt.Workers;

    private TimeSpan GcInterval => Machine.IsVolunteer ? TimeSpan.FromSeconds(30) : _cluster.Settings.Cluster.GcInterval;

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    /// <summary>Creates a channel whose calls end with this process.</summary>
    public CallInvoker CreateChannel(Func<IMethod, CallHandler> route, Func<TimeSpan> getLatency) =>
        new InProcessChannel(route, error => GrpcErrors.StatusOf(error, _logger), Clock) { Closed = Killed, GetLatency = getLatency };

    /// <summary>Creates the channel of the gateway, which states its deadlines by the simulated clock.</summary>
    public CallInvoker CreateGatewayChannel() => new InProcessChannel(Server.Find, error => GrpcErrors.StatusOf(error, _logger), Clock)
    {
        Closed = Killed,
        GetLatency = GetLocalLatency,
        DeadlineClock = Clock,
    };

    /// <summary>Returns whether the tracker means to hold a content. Only the tracker of a volunteer knows its share.</summary>
    public bool HasTaken(Content content) => FindRow(content) is { IsAllocated: true };

    public Tracker.Operations.TrackedPin? FindRow(Content content) => _tracker.Tracker.View(content.Root.Cid).Pin;

    /// <summary>Returns the list of what holds space, without the entries that need a call of another service.</summary>
    public Contracts.Api.V1.PeerSpareCopies ListHolds() => _tracker.Spare.Report(long.MaxValue, default);

    public void MarkSpare(Content content) => _tracker.Tracker.MarkSpare(content.Root.Cid);

    public void Start()
    {
        if (Raft is null)
        {
            var replication = new SimReplication(this);
            Crdt.Start(replication);
            Crdt.StartHistory(replication, replication);
        }
        else
        {
            Watch(Raft.RunAsync());
        }

        Written += () => _cluster.OlderPeers.Observe(Machine);
        Task[] loops = Older is null ? [_tracker.RunAsync(Killed), RunServicesAsync(), Connector.RunAsync()] : [Older.RunAsync()];
        Array.ForEach(loops, Watch);
        Watch(Monitor.RunAsync());
        _cluster.Network.Greet(Machine);
    }

    /// <summary>Stops all timers, writes and messages at once. The cancellation that follows only frees memory.</summary>
    public void Kill()
    {
        _ = _killed.CancelAsync();
        _cluster.Scheduler.Schedule(TimeSpan.Zero, Dispose);
    }

    public void OnWritten()
    {
        Written?.Invoke();
        _cluster.Graces.Observe(Machine);
    }

    public void Dispose()
    {
        _tracker.Dispose();
        Connector.CloseTable();
        _ = _services.DisposeAsync().AsTask();
    }

    void IHostApplicationLifetime.StopApplication() => _cluster.Fail($"{Machine} has stopped itself");

    private TimeSpan GetLocalLatency() => Machine.IsSlow ? _cluster.Random.Seconds(0.05, 1) : TimeSpan.Zero;

    private TimeSpan GetWriteDelay() => _cluster.Random.Seconds(0.001, 0.005) + GetLocalLatency();

    private CrdtConsensus OpenCrdt(PinStore pinset)
    {
        var options = _cluster.Settings.Crdt with
        {
            ScheduleWrite = write => Clock.CreateTimer(_ => Write(write), null, GetWriteDelay(), Timeout.InfiniteTimeSpan),
            CreateWriterId = _cluster.Random.NextGuid,
            IsFollower = Machine.IsFollower || Machine.IsOlder,
            TrustAll = _cluster.Settings.Followers == 0,
            TrustedPeers = _cluster.Settings.Followers == 0 ? [] : _cluster.TrustedPeers,
        };
        return new CrdtConsensus(Machine.Id, pinset, options, Metrics, Clock, _cluster.Random, _logger);
    }

    private void Write(Action write)
    {
        write();
        OnWritten();
    }

    private ServiceProvider CreateFeatures()
    {
        var services = new ServiceCollection();
        var links = new SimPeerLinks(this);
        foreach (var type in ClientTypes)
            services.AddSingleton(type, _ => Activator.CreateInstance(type, Channel)!);
        services.AddSingleton(Clock).AddSingleton(_cluster.Random).AddSingleton(Metrics).AddSingleton<IConsensus>(Consensus);
        services.AddSingleton(Workers);
        services.AddSingleton<ILogger>(_logger).AddSingleton<ILoggerFactory>(_logger).AddSingleton<IHostApplicationLifetime>(this);
        services.AddSingleton<IPeerTransport>(links).AddSingleton<IRemotePeers>(links);
        services.AddSingleton<INetworkView>(links).AddSingleton<IClosureWatcher>(links);
        services.AddSingleton<IPinTracker>(new SimTrackerClient(Channel)).AddSingleton<IIpfsConnector>(new IpfsConnectorClient(Channel));
        var options = _cluster.Settings.Cluster with { PeerName = Machine.ToString(), FollowerMode = Machine.IsFollower };
        services.AddFeatures(Machine.Identity, options with { GcInterval = GcInterval });
        if (_cluster.Rules.IsActive)
            services.WatchWrites(operations => _cluster.Rules.CheckWrite(Machine, operations));
        services.Break(_cluster.BrokenFeature);

        // The host offers these two services. Only joining and the bandwidth need its libp2p parts.
        services.AddSingleton<PeeringManager>(static _ => null!);
        services.AddSingleton<ClusterService>().AddSingleton<StateService>();

        Server.Add(new SimUploadRelay(this, links));
        Server.Add(new SimHealth());
        Server.Add(new SimLatestMetrics(Metrics));
        var provider = services.BuildServiceProvider();
        foreach (var type in services.Select(service => service.ServiceType).Where(InProcessServer.IsService))
            Server.Add(type, () => provider.GetRequiredService(type));
        return provider;
    }

    private async Task RunServicesAsync()
    {
        var readiness = Get<Readiness>();
        using var workers = new WorkerHost(Workers, _services.GetServices<IWorker>(), readiness.WhenReady);
        foreach (var service in _services.GetServices<IHostedService>().Append(workers))
        {
            await service.StartAsync(Killed);
            if (service is BackgroundService { ExecuteTask: { } running })
                Watch(running);
        }

        if (Raft is not null)
            await Raft.ReadyAsync();
        while (!Machine.IsIpfsUp)
            await Task.Delay(TimeSpan.FromSeconds(1), Clock, Killed);
        await Get<CollectionPermission>().RecordOriginAsync(Killed);
        readiness.SetReady();
        await workers.Completion.WaitAsync(Killed);
    }

    /// <summary>Fails the run if a loop ends with an exception, as that would end the real process.</summary>
    public void Watch(Task loop) => loop.ContinueWith(
        failed =>
        {
            if (IsAlive)
                _cluster.Fail($"{Machine} has crashed: {failed.Exception!.InnerException}");
        },
        CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted,
        TaskScheduler.Default);
}
