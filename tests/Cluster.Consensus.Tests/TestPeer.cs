using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Status;
using Cluster.Consensus.Tests.Placement;
using Cluster.Consensus.Tests.Sites;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Storage;
using Ipld;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests;

/// <summary>
/// The features of a peer as their real registration builds them, on a real database in a folder of its own. The clock, the tracker, the
/// IPFS daemon and the copies are the test's. No worker runs unless the test steps it.
/// </summary>
internal sealed class TestPeer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("consensus-test-").FullName;
    private readonly ServiceProvider _services;

    public TestPeer(
        ClusterOptions? settings = null, IConsensus? other = null, PeerId? id = null, IRemotePeers? remote = null,
        Func<IConsensus, IConsensus>? wrap = null, Action<IServiceCollection>? replace = null)
    {
        var self = id ?? Self;
        Remote = remote ?? new UnreachableRemotePeers();
        Settings = settings ?? new ClusterOptions { PeerName = "peer1", AllocateBy = ["freespace"] };
        Database = Database.Open(Path.Combine(_folder, "state"), new DatabaseOptions { Format = PinStore.Format });
        State = other?.State ?? PinStore.Open(Database, new PinStoreOptions { HistoryTtl = HistoryTtl, TimeProvider = Clock });
        Consensus = other ?? new SinglePeerConsensus(self, State);
        if (wrap is not null)
            Consensus = wrap(Consensus);
        Metrics = new MetricCache(Clock);
        Copies = new FakeCopies(State);

        // A later registration replaces an earlier one.
        IServiceCollection services = new ServiceCollection();
        services.AddFeatures(new Identity(PrivateKey.GenerateEd25519()), Settings);
        services.Add(new ServiceDescriptor(typeof(PeerId), self));
        services.AddSingleton(Consensus).AddSingleton(Metrics).AddSingleton(Remote).AddSingleton(new JobStore(Database));
        services.AddSingleton<TimeProvider>(Clock).AddSingleton(new Random(1));
        services.AddSingleton<ILogger>(NullLogger.Instance).AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance);
        services.AddSingleton<IPinTracker>(Tracker).AddSingleton<IIpfsConnector>(Daemon).AddSingleton<IClusterDagReader>(Daemon);
        services.AddSingleton<ICopyCensus>(Copies).AddSingleton<IMovePeers>(Copies).AddSingleton<ICopyConfirmer>(Copies);
        services.AddSingleton<IUnreportedUploads>(Copies).AddSingleton<ISpaceWaits>(Copies);
        services.AddSingleton<INetworkView>(new FixedNetworkView(this, self));
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LoweringPlanner>(provider, IPinTracker (PeerId _) => Tracker));
        services.AddSingleton<IExpiryClock>(new LaggingMajority(this));
        services.AddSingleton<IPeerCalls>(Holders).AddSingleton(new SlowPeers(static _ => null, Clock));
        replace?.Invoke(services);
        _services = services.BuildServiceProvider();
    }

    public static PeerId Self { get; } = Id(0);

    public static TimeSpan HistoryTtl { get; } = TimeSpan.FromDays(1);

    public RecordingTimeProvider Clock { get; } = new();

    public FakePinTracker Tracker { get; } = new();

    public FakeIpfsConnector Daemon { get; } = new();

    public FakeHolders Holders { get; } = new();

    public IRemotePeers Remote { get; }

    public AlertList Alerts => Get<AlertList>();

    public Readiness Readiness => Get<Readiness>();

    public ClusterOptions Settings { get; }

    public Database Database { get; }

    public PinStore State { get; }

    public IConsensus Consensus { get; }

    /// <summary>Runs an action while the history lacks older changes.</summary>
    public async Task DuringGapAsync(Func<Task> action)
    {
        var single = (SinglePeerConsensus)Consensus;
        single.HasGap = true;
        await action();
        single.HasGap = false;
    }

    public MetricCache Metrics { get; }

    public PinPlanner Planner => Get<PinPlanner>();

    public UnpinPlanner Unpins => Get<UnpinPlanner>();

    public PinOperations Operations => Get<PinOperations>();

    public LocalPeer SelfPeer => Get<LocalPeer>();

    public GlobalStatus Status => Get<GlobalStatus>();

    public GlobalStatusListing Listing => Get<GlobalStatusListing>();

    public FakeCopies Copies { get; }

    public PlacementReader Placement => Get<PlacementReader>();

    public FaultClock Faults => Get<FaultClock>();

    public DepartureGuard Guard => Get<DepartureGuard>();

    public PeerRepinner Repinner => _services.GetServices<IJobHandler>().OfType<PeerRepinner>().Single();

    public IExpiryClock ExpiryClock => Get<IExpiryClock>();

    public JobRunner Jobs => Get<JobRunner>();

    public PeerRemover Remover => Get<PeerRemover>();

    /// <summary>Lead of this peer's clock over those of the others.</summary>
    public TimeSpan ClockLead { get; set; }

    public PeersetService Membership => Get<PeersetService>();

    public static PeerId Id(int number) => PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[28], .. BitConverter.GetBytes(number)]);

    public static Cid Cid(int number) => Ipld.Cid.FromBytes([1, 0x55, 0, 4, .. BitConverter.GetBytes(number)]);

    public static Pin Request(int number, PinOptions? options = null) => Pin.WithOptions(Cid(number), options ?? new PinOptions());

    public static PinOptions Factors(int minimum, int maximum) => new() { Replication = new ReplicationFactors(minimum, maximum) };

    /// <summary>Returns the peer's one instance of a part.</summary>
    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    /// <summary>Creates a further instance of a part, as after a restart. The arguments replace the peer's parts of their types.</summary>
    public T Create<T>(params object[] arguments) => ActivatorUtilities.CreateInstance<T>(_services, arguments);

    public Task<Pin> PinAsync(Pin pin) => Operations.PinAsync(PinScope.All, pin, CancellationToken.None).AsTask();

    public Task<Pin> UnpinAsync(int number) => Operations.UnpinAsync(PinScope.All, Cid(number), CancellationToken.None).AsTask();

    /// <summary>Puts a pin into the state as it is, past all checks.</summary>
    public ValueTask<ulong> ForceAsync(params Pin[] pins) =>
        Consensus.CommitAsync([.. pins.Select(StateOperation.Put)], CancellationToken.None);

    /// <summary>Gives peers free space, the more the lower their number.</summary>
    public void HaveFreeSpace(params int[] peers)
    {
        var expire = GoTime.Now(Clock).UnixNanoseconds + 3_600_000_000_000;
        Metrics.Reset(peers.SelectMany(n => new[]
        {
            new Metric { Name = "freespace", Peer = Id(n), Value = $"{1000 - n}", Weight = (long)(1e15 * Math.Pow(0.9, n)), Valid = true, Expire = expire },
            new Metric { Name = "ping", Peer = Id(n), Value = $"{{\"peername\":\"p{n}\",\"ipfs_id\":\"ipfs{n}\",\"ipfs_addresses\":[\"/ip4/192.168.1.{n}/tcp/4001\"]}}", Valid = true, Expire = expire },
        }));
    }

    public async ValueTask DisposeAsync()
    {
        await _services.DisposeAsync();
        await Consensus.DisposeAsync();
        Database.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private sealed class LaggingMajority(TestPeer peer) : IExpiryClock
    {
        public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) =>
            Task.FromResult<GoTime?>(GoTime.FromDateTimeOffset(peer.Clock.GetUtcNow() - peer.ClockLead));
    }

    private sealed class FixedNetworkView(TestPeer peer, PeerId self) : INetworkView
    {
        public IReadOnlyList<Multiaddr> Addresses => [Multiaddr.Parse($"/ip4/127.0.0.1/tcp/9096/p2p/{self}")];

        public TimeSpan ClockLead => peer.ClockLead;

        public Task<bool> NamesPeers => Task.FromResult(false);

        public bool HasAnnounced(PeerId member, StateOperationKind kind) => true;

        public bool HasAnnounced(PeerId member, string protocol) => !peer.Holders.Older.Contains(member);
    }
}
