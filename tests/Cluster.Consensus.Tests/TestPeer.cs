using Cluster.Consensus.Clients;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Services;
using Cluster.Consensus.Status;
using Cluster.Consensus.Tests.Placement;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Storage;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests;

/// <summary>The core of a peer on a real database in a folder of its own; clock, tracker and daemon are the test's.</summary>
internal sealed class TestPeer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("consensus-test-").FullName;

    public TestPeer(ClusterOptions? settings = null, IConsensus? other = null, PeerId? id = null, IRemotePeers? remote = null, Func<IConsensus, IConsensus>? wrap = null)
    {
        var self = id ?? Self;
        Remote = remote ?? new UnreachableRemotePeers();
        Settings = settings ?? new ClusterOptions { PeerName = "peer1", AllocateBy = ["freespace"] };
        Database = Database.Open(Path.Combine(_folder, "state"), new DatabaseOptions { Format = PinStore.Format });
        State = other?.State ?? PinStore.Open(Database, new PinStoreOptions { HistoryTtl = HistoryTtl, TimeProvider = Clock });
        Consensus = other ?? new SinglePeerConsensus(self, State);
        if (wrap is not null)
            Consensus = wrap(Consensus);
        var logger = NullLogger.Instance;
        Metrics = new MetricCache(Clock);
        var allocator = new MetricAllocator(Metrics, Consensus, Settings, Clock, new Random(1), logger) { IsClosed = peer => State.Jobs.IsClosed(peer, Clock) };
        Planner = new PinPlanner(State, allocator, Settings, Clock, logger);
        Unpins = new UnpinPlanner(State, Daemon, Planner, logger);
        Operations = new PinOperations(Consensus, Planner, Unpins, Daemon, new LoweringPlanner(allocator, _ => Tracker, Clock, logger));
        SelfPeer = new LocalPeer(self, Settings.PeerName, () => [Multiaddr.Parse($"/ip4/127.0.0.1/tcp/9096/p2p/{self}")], Consensus, Remote, Daemon);
        var reports = new PinInfoBuilder(SelfPeer, Metrics, Clock);
        Status = new GlobalStatus(Consensus, Tracker, Remote, SelfPeer, reports, Daemon, Settings, TimeProvider.System);
        Listing = new GlobalStatusListing(Consensus, Tracker, Remote, SelfPeer, reports, Settings);
        Responsibility = new ClosestPeerSelector(self, Consensus);
        Copies = new FakeCopies(State);
        Placement = new PlacementContext(
            self, Consensus, Copies, allocator, Metrics, Copies, Copies, Operations, new(Consensus), new(Consensus, Clock), Settings, Clock,
            logger);
        Faults = new FaultClock(Settings, Clock);
        Guard = new DepartureGuard(Placement, new MoveSurvey(Placement));
        Repinner = new PeerRepinner(Placement);
        ExpiryClock = new LaggingMajority(this);
        var expirer = new PinExpirer(Consensus, Unpins, Responsibility, Settings, Clock, ExpiryClock, logger);
        Jobs = new JobRunner(new JobStore(Database), [Repinner, expirer], Clock, logger);
        Remover = new PeerRemover(self, Consensus, Remote, Jobs, Metrics, Settings, Guard, Clock, logger);
        Membership = new PeersetService(Consensus, SelfPeer, Daemon, Remote, Metrics, Remover, TimeProvider.System);
        Parts = new ClusterServiceDependencies(Consensus, Operations, Planner, Status, Listing, Membership, SelfPeer, Alerts, Readiness, Settings);
    }

    public static PeerId Self { get; } = Id(0);

    public static TimeSpan HistoryTtl { get; } = TimeSpan.FromDays(1);

    public RecordingTimeProvider Clock { get; } = new();

    public FakePinTracker Tracker { get; } = new();

    public FakeIpfsConnector Daemon { get; } = new();

    public IRemotePeers Remote { get; }

    public AlertList Alerts { get; } = new();

    public Readiness Readiness { get; } = new();

    public ClusterOptions Settings { get; }

    public Database Database { get; }

    public PinStore State { get; }

    public IConsensus Consensus { get; }

    public MetricCache Metrics { get; }

    public PinPlanner Planner { get; }

    public UnpinPlanner Unpins { get; }

    public PinOperations Operations { get; }

    public LocalPeer SelfPeer { get; }

    public GlobalStatus Status { get; }

    public GlobalStatusListing Listing { get; }

    public ClosestPeerSelector Responsibility { get; }

    public FakeCopies Copies { get; }

    public PlacementContext Placement { get; }

    public FaultClock Faults { get; }

    public DepartureGuard Guard { get; }

    public PeerRepinner Repinner { get; }

    public IExpiryClock ExpiryClock { get; }

    public JobRunner Jobs { get; }

    public PeerRemover Remover { get; }

    /// <summary>Lead of this peer's clock over those of the others.</summary>
    public TimeSpan ClockLead { get; set; }

    public PeersetService Membership { get; }

    public ClusterServiceDependencies Parts { get; }

    public static PeerId Id(int number) => PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[28], .. BitConverter.GetBytes(number)]);

    public static Cid Cid(int number) => Ipld.Cid.FromBytes([1, 0x55, 0, 4, .. BitConverter.GetBytes(number)]);

    public static Pin Request(int number, PinOptions? options = null) => Pin.WithOptions(Cid(number), options ?? new PinOptions());

    public static PinOptions Factors(int minimum, int maximum) => new() { Replication = new ReplicationFactors(minimum, maximum) };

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
        await Jobs.DisposeAsync();
        await Consensus.DisposeAsync();
        Database.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private sealed class LaggingMajority(TestPeer peer) : IExpiryClock
    {
        public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) =>
            Task.FromResult<GoTime?>(GoTime.FromDateTimeOffset(peer.Clock.GetUtcNow() - peer.ClockLead));
    }
}
