using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.PinningService;

/// <summary>Concurrent requests and claims, on two peers that can be parted.</summary>
public sealed class ReplicatedRequestTests : IAsyncLifetime
{
    private static readonly ClusterOptions Settings = new() { PeerName = "peer", AllocateBy = ["freespace"] };

    private readonly InMemoryCrdtNetwork _network = new();
    private readonly PinningRequestIds _ids = new(TimeProvider.System);
    private CrdtTestPeer _a = null!;
    private CrdtTestPeer _b = null!;

    public ValueTask InitializeAsync()
    {
        (_a, _b) = (new CrdtTestPeer(1, _network), new CrdtTestPeer(2, _network));
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _a.DisposeAsync();
        await _b.DisposeAsync();
    }

    [Fact]
    public async Task Requests_for_one_cid_that_two_peers_accept_at_once_both_stay()
    {
        Part();
        var (one, two) = (Request("one"), Request("two"));
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await OperationsOf(_b).AddAsync(PinScope.All, two, CancellationToken.None);
        await MeetAsync();

        foreach (var peer in new[] { _a, _b })
        {
            Assert.Equal(new RequestTotals(2, 1, 0), peer.State.Requests.Totals);
            Assert.Equal("one", OperationsOf(peer).Find(PinScope.All, one.Id.ToString()).Name);
            Assert.Equal("two", OperationsOf(peer).Find(PinScope.All, two.Id.ToString()).Name);
            Assert.Equal("two", OperationsOf(peer).Find(PinScope.All, two.Cid.ToString()).Name);
        }
    }

    [Fact]
    public async Task Content_goes_with_the_last_of_its_requests()
    {
        var (one, two) = (Request("one"), Request("two"));
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await OperationsOf(_a).AddAsync(PinScope.All, two, CancellationToken.None);
        await OperationsOf(_a).RemoveAsync(PinScope.All, one.Id.ToString(), CancellationToken.None);
        Assert.True(_a.State.Contains(one.Cid));
        await OperationsOf(_a).RemoveAsync(PinScope.All, two.Id.ToString(), CancellationToken.None);
        Assert.False(_a.State.Contains(one.Cid));
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        Assert.Equal("", _b.Export());
        Assert.Equal(default, _b.State.Requests.Totals);
    }

    [Fact]
    public async Task Content_goes_when_two_peers_remove_the_last_two_requests_at_once()
    {
        var (one, two) = (Request("one"), Request("two"));
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await OperationsOf(_a).AddAsync(PinScope.All, two, CancellationToken.None);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        Part();
        await OperationsOf(_a).RemoveAsync(PinScope.All, one.Id.ToString(), CancellationToken.None);
        await OperationsOf(_b).RemoveAsync(PinScope.All, two.Id.ToString(), CancellationToken.None);
        await MeetAsync();
        Assert.True(_a.State.Contains(one.Cid));

        await _b.State.Requests.WaitForReviewsAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(1, await SettlerOf(_b).RunOnceAsync(CancellationToken.None));
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        Assert.Equal("", _a.Export());
        Assert.Equal(0, await SettlerOf(_b).RunOnceAsync(CancellationToken.None));
    }

    [Fact]
    public async Task Content_stays_when_one_peer_removes_the_last_request_and_another_accepts_one()
    {
        var (one, two) = (Request("one"), Request("two"));
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        Part();
        await OperationsOf(_a).RemoveAsync(PinScope.All, one.Id.ToString(), CancellationToken.None);
        await OperationsOf(_b).AddAsync(PinScope.All, two, CancellationToken.None);
        Assert.False(_a.State.Contains(one.Cid));
        await MeetAsync();

        Assert.True(_a.State.Contains(two.Cid));
        Assert.Equal(new RequestTotals(1, 1, 0), _a.State.Requests.Totals);
        await SettlerOf(_a).RunOnceAsync(CancellationToken.None);
        Assert.True(_a.State.Contains(two.Cid));
    }

    [Fact]
    public async Task Content_stays_when_a_peer_removes_a_request_before_it_has_fetched_an_older_one()
    {
        var (one, two) = (Request("one"), Request("two"));
        Part();
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await OperationsOf(_a).AddAsync(PinScope.All, two, CancellationToken.None);
        await _a.PublishedAsync();
        _network.FetchLimit = _network.Fetches + 1;
        _b.Join();
        await _b.UntilAsync(() => _b.State.Contains(two.Cid));

        await OperationsOf(_b).RemoveAsync(PinScope.All, two.Id.ToString(), CancellationToken.None);
        Assert.Equal((1, true), (_b.Missing, _b.State.Contains(one.Cid)));

        _network.FetchLimit = int.MaxValue;
        await MeetAsync();
        Assert.Equal(new RequestTotals(1, 1, 0), _a.State.Requests.Totals);
    }

    [Fact]
    public async Task A_request_survives_the_unpin_of_its_content_that_another_peer_does_at_once()
    {
        var (one, two) = (Request("one"), Request("two"));
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        Part();
        await _a.Consensus.CommitAsync([StateOperation.Remove(one.Cid)], CancellationToken.None);
        await OperationsOf(_b).AddAsync(PinScope.All, two, CancellationToken.None);
        await MeetAsync();
        Assert.True(_a.State.Contains(two.Cid));
    }

    [Fact]
    public async Task An_administrator_who_pins_the_content_keeps_it_and_who_unpins_it_removes_no_request()
    {
        var one = Request("one");
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        await _b.Consensus.CommitAsync([StateOperation.Put(Pin.WithOptions(one.Cid, new PinOptions { Name = "admin", Replication = ReplicationFactors.AllPeers }))], CancellationToken.None);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        Assert.Equal("one", OperationsOf(_a).Find(PinScope.All, one.Id.ToString()).Name);
        await OperationsOf(_a).AddAsync(PinScope.All, Request("two"), CancellationToken.None);
        Assert.Equal("admin", _a.State.Find(one.Cid)!.Options.Name);

        await _a.Consensus.CommitAsync([StateOperation.Remove(one.Cid)], CancellationToken.None);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
        Assert.Equal(new RequestTotals(2, 0, 2), _b.State.Requests.Totals);
        await OperationsOf(_b).AddAsync(PinScope.All, Request("three"), CancellationToken.None);
        Assert.Equal(new RequestTotals(3, 1, 0), _b.State.Requests.Totals);
    }

    [Fact]
    public async Task An_expiry_that_somebody_gives_the_content_does_not_end_its_requests()
    {
        var one = Request("one");
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        var expiry = GoTime.FromUnix(4_000_000_000);
        await _a.Consensus.CommitAsync([StateOperation.Put(Pin.WithOptions(one.Cid, new PinOptions { ExpireAt = expiry, Replication = ReplicationFactors.AllPeers }))], CancellationToken.None);
        Assert.Equal(1, await SettlerOf(_a).RunOnceAsync(CancellationToken.None));
        Assert.False(_a.State.Find(one.Cid)!.Options.HasExpiry);

        await OperationsOf(_a).RemoveAsync(PinScope.All, one.Id.ToString(), CancellationToken.None);
        Assert.Equal(expiry, _a.State.Find(one.Cid)!.Options.ExpireAt);
        Assert.Null(_a.State.Find(one.Cid)!.Options.Metadata);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
    }

    [Fact]
    public async Task A_peer_that_dies_after_its_answer_has_the_request_when_it_is_back()
    {
        var one = Request("one");
        Part();
        await OperationsOf(_a).AddAsync(PinScope.All, one, CancellationToken.None);
        await _a.RestartAsync();
        await MeetAsync();
        Assert.Equal("one", OperationsOf(_b).Find(PinScope.All, one.Id.ToString()).Name);
        Assert.True(_b.State.Contains(one.Cid));
    }

    private static PinReviewWorker SettlerOf(CrdtTestPeer peer) =>
        new(peer.Consensus, CreateSettlingPlanner(peer), Pinning.FakeMajority.CreateGate(peer.Consensus), Settings, new Random(1));

    private static ReviewPlanner CreateSettlingPlanner(CrdtTestPeer peer)
    {
        var allocator = new MetricAllocator(peer.Metrics, peer.Consensus, Settings, TimeProvider.System, new Random(1), NullLogger.Instance);
        var planner = new PinPlanner(peer.State, allocator, Settings, TimeProvider.System, NullLogger.Instance);
        return new(planner, new LoweringPlanner(allocator, static _ => new FakePinTracker(), TimeProvider.System, NullLogger.Instance));
    }

    private static PinningRequestOperations OperationsOf(CrdtTestPeer peer)
    {
        var daemon = new FakeIpfsConnector();
        var allocator = new MetricAllocator(peer.Metrics, peer.Consensus, Settings, TimeProvider.System, new Random(1), NullLogger.Instance);
        var planner = new PinPlanner(peer.State, allocator, Settings, TimeProvider.System, NullLogger.Instance);
        var shards = new ShardPlanner(peer.State, daemon, CreateSettlingPlanner(peer), TimeProvider.System, NullLogger.Instance);
        var unpins = new UnpinPlanner(peer.State, shards, planner, NullLogger.Instance);
        var lowering = new LoweringPlanner(allocator, static _ => new FakePinTracker(), TimeProvider.System, NullLogger.Instance);
        var pins = new PinOperations(peer.Consensus, planner, unpins, shards, daemon, lowering, new UploadPlacement(allocator));
        return new(peer.Consensus, pins, planner);
    }

    private PinningRequest Request(string name) => new() { Id = _ids.Next(), Cid = TestPeer.Cid(7), Name = name };

    private void Part() => _network.Join(_b.Id, _b.Consensus, group: 1);

    private async Task MeetAsync()
    {
        _network.Join(_b.Id, _b.Consensus);
        await CrdtTestPeer.ConvergeAsync(_a, _b);
    }
}
