using Cluster.Consensus;
using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Undo;
using Cluster.Consensus.Users;
using Cluster.Model;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Claims;

/// <summary>
/// The real planners and workers of one peer, and a double for all that surrounds them: its clock, the other peers' answers, and holders
/// that have every content at once, except the unavailable one.
/// </summary>
internal sealed class ClaimPeer : TimeProvider, IPeerCalls, ICopyCensus, IPinTracker, IExpiryClock
{
    public const int DefaultCopies = 2;
    public const int ContentBytes = 100;

    private const string Ping = """{"peername":"peer","ipfs_id":"daemon"}""";

    private static readonly ClusterOptions Settings =
        new() { AllocateBy = ["freespace"], DefaultReplication = new(DefaultCopies, DefaultCopies) };

    private readonly ClaimWorld _world;

    public ClaimPeer(ClaimWorld world, PeerId[] members, int number, string folder)
    {
        var logger = NullLogger.Instance;
        _world = world;
        Replica = new ClaimReplica(world, members[number], folder, this);
        var metrics = new MetricCache(this);
        metrics.Reset(members.SelectMany(peer => new[] { CreateMetric(peer, "freespace", "1000"), CreateMetric(peer, "ping", Ping) }));
        var allocator = new MetricAllocator(metrics, Replica, Settings, this, new Random(number), logger);
        var planner = new PinPlanner(Replica.State, allocator, Settings, this, logger);
        var lowering = new LoweringPlanner(allocator, _ => this, this, logger);

        // Only paths and sharded files need an IPFS daemon, and only peers of older versions need a view of the network.
        var settling = new ReviewPlanner(planner, lowering);
        var shards = new ShardPlanner(Replica.State, dags: null!, settling, this, logger);
        var unpins = new UnpinPlanner(Replica.State, shards, planner, logger);
        Pins = new PinOperations(Replica, planner, unpins, shards, daemon: null!, lowering, new UploadPlacement(allocator));
        Restorer = new PinRestorer(Replica.State, new RemovedPinReader(Replica.State, dags: null!), Pins, planner, new(this));
        Members = new KnownMembers(Replica, this);
        Majority = new MajorityClock(Replica, this, new(Replica, this, this), Members, metrics, network: null!, this);
        Requests = new PinningRequestOperations(Replica, Pins, planner);
        var gate = new RemovalGate(Replica, this, this, this, NullLogger.Instance);
        Reallocator = new Reallocator(Replica, gate);
        Settler = new PinReviewWorker(Replica, settling, gate, Settings, new Random(number));
        RequestExpirer = new RequestExpirer(Replica, gate, this, Settings, this);
        PinExpirer = new PinExpirer(Replica, unpins, new ClosestPeerSelector(Replica.Id, Replica), Settings, this, gate, logger);
        Auditor = new RequestAuditor(Replica, gate, this, this, logger);
    }

    /// <summary>How far its clock is ahead.</summary>
    public TimeSpan Lead { get; set; }

    public ClaimReplica Replica { get; }

    public PinOperations Pins { get; }

    public PinningRequestOperations Requests { get; }

    public PinRestorer Restorer { get; }

    public KnownMembers Members { get; }

    public Reallocator Reallocator { get; }

    public PinReviewWorker Settler { get; }

    public RequestExpirer RequestExpirer { get; }

    public PinExpirer PinExpirer { get; }

    public RequestAuditor Auditor { get; }

    public PeerId LocalPeer => Replica.Id;

    private MajorityClock Majority { get; }

    public override DateTimeOffset GetUtcNow() => _world.GetUtcNow() + Lead;

    public async Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) =>
        _world.Broken == BrokenClaimRule.ExpiresAlone ? GoTime.Now(this) : await Majority.GetAgreedTimeAsync(cancellationToken);

    public bool IsConnected(PeerId peer) => _world.GetReachable(LocalPeer).Exists(each => each.LocalPeer == peer);

    public async Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class
    {
        Assert.Same(MajorityClock.Method, method);
        return _world.GetReachable(LocalPeer).Find(each => each.LocalPeer == peer) is { } other
            ? new((TResponse)(object)await other.Majority.HandleAsync(LocalPeer, [], cancellationToken))
            : new(PeerError.TimedOut);
    }

    public async Task<CensusSummary> TakeAsync(
        CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken)
    {
        foreach (var pin in query.Cids!.Distinct().Select(Replica.State.Find).OfType<Pin>())
        {
            // As after an upload, a holder knows the size only when it is asked to measure it.
            var needed = pin.Options.Replication.Minimum;
            var hasCopies = pin.Cid != _world.Unavailable;
            var copy = new PeerCopy(LocalPeer, hasCopies ? V1.CopyState.Good : V1.CopyState.Waiting) { IsReliable = hasCopies };
            var count = default(CopyCount) with { Good = hasCopies ? needed : 0, Needed = needed };
            var measured = hasCopies && query.Measure ? copy with { Size = ContentBytes } : copy;
            if (visit is not null)
                await visit(new PinCensus(pin, count, [measured]) { NeverHadCopy = !hasCopies });
        }

        return new CensusSummary(new Dictionary<V1.PinHealth, long>(), 0, []);
    }

    public ValueTask<V1.PinInfo> StatusAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) =>
        new(new V1.PinInfo { Status = V1.TrackerStatus.Pinned });

    public IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class => throw new NotSupportedException();

    public ValueTask<V1.PinInfo> RecoverAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<PinInfoPage> StatusAllAsync(int statusMask, ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<PinInfoPage> RecoverAllAsync(ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private Metric CreateMetric(PeerId peer, string name, string value)
    {
        var expiry = GoTime.FromDateTimeOffset(GetUtcNow().AddYears(1)).UnixNanoseconds;
        return new() { Name = name, Peer = peer, Value = value, Weight = 1L << 50, Valid = true, Expire = expiry };
    }
}
