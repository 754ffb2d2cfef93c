using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using static Cluster.Contracts.V1.CopyState;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Census;

public sealed class CopyCensusTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(new ClusterOptions(), wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self));
    private readonly FakeReportSource _reports = new();

    private FakePeersetConsensus Consensus => (FakePeersetConsensus)_peer.Consensus;

    private CopyCensus Census => _peer.Create<CopyCensus>(_reports);

    public ValueTask InitializeAsync()
    {
        for (var peer = 0; peer < 3; peer++)
        {
            Consensus.Members.Add(TestPeer.Id(peer));
            Consensus.Trusted.Add(TestPeer.Id(peer));
            _reports.Set(peer);
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(2, Unspecified, Unspecified, Unspecified, "Healthy 2/2")]
    [InlineData(1, Unspecified, Damaged, Unspecified, "Healthy 1/1")]
    [InlineData(2, Unspecified, Waiting, Retained, "Misplaced 2/2")]
    [InlineData(2, Unspecified, Waiting, Unspecified, "Degraded 1/2")]
    [InlineData(2, Unspecified, Failed, Damaged, "Degraded 1/2")]
    [InlineData(2, Waiting, Failed, Unspecified, "Pending 0/2")]
    [InlineData(2, Waiting, Damaged, Unspecified, "Unavailable 0/2")]
    [InlineData(2, Waiting, Absent, Unspecified, "Unavailable 0/2")]
    [InlineData(2, Failed, Failed, Unspecified, "Unavailable 0/2")]
    [InlineData(-1, Unspecified, Unspecified, Unspecified, "Healthy 3/3")]
    [InlineData(-1, Unspecified, Unspecified, Waiting, "Degraded 2/3")]
    public async Task The_exceptions_decide_the_health(int minimum, CopyState first, CopyState second, CopyState other, string expected)
    {
        await _peer.ForceAsync(CreatePin(1, minimum, minimum < 0 ? [] : [0, 1]), TestPeer.Request(2) with { Type = PinType.Meta });
        foreach (var (peer, state) in new[] { first, second, other }.Index().Where(copy => copy.Item != Unspecified))
            _reports.Set(peer, (0, Failed), (1, state), (3, Failed));
        Assert.Equal([expected], await ListAsync());
    }

    [Theory]
    [InlineData(false, 2, 1)]
    [InlineData(true, 1, 0)]
    public async Task Pins_that_are_down_to_one_copy_are_counted_until_the_dead_are_drained(bool isDrained, int last, int atMinimum)
    {
        var single = CreatePin(3, 1, 0) with { Options = TestPeer.Factors(1, 1) };
        await _peer.ForceAsync(CreatePin(1, -1), CreatePin(2, 2, 0, 1), single);
        Assert.Equal(0, (await Census.TakeAsync(new(), null, default)).DownToOneCopy);
        foreach (var dead in new[] { TestPeer.Id(1), TestPeer.Id(2) })
        {
            Consensus.Members.Remove(dead);
            _reports.Errors[dead] = new ClusterException(ClusterErrorKind.Unavailable, "down");
            if (isDrained)
                await _peer.Get<ClusterJobWriter>().SetAsync(ClusterJobType.Drain, dead, null, default);
        }

        var summary = await Census.TakeAsync(new(), null, default);

        Assert.Equal((2, last, atMinimum), (summary.Pins[PinHealth.Healthy], summary.DownToOneCopy, summary.DownToOneCopyAtMinimum));
        Assert.Equal(isDrained ? 0 : 1, summary.LackingSecondCopy);
    }

    [Fact]
    public async Task Copies_on_one_machine_are_healthy_and_get_a_note()
    {
        await _peer.ForceAsync(CreatePin(1, 2, 0, 1), CreatePin(2, 2, 0, 2), CreatePin(3, 1, 0), CreatePin(4, -1));
        foreach (var (peer, machine) in new[] { "first", "first", "second" }.Index())
            _peer.Metrics.SetMachine(TestPeer.Id(peer), machine);

        var summary = await Census.TakeAsync(new(), null, default);

        Assert.Equal((4, 1), (summary.Pins[PinHealth.Healthy], summary.OnOneMachine));
        var peers = Enumerable.Range(0, 3).Select(peer => new Contracts.Api.V1.Peer { Id = $"{TestPeer.Id(peer)}", Name = $"p{peer}" });
        var note = Assert.Single(Figures.MachineNotes.Find(summary.OnOneMachine, peers, _peer.Metrics.GetMachine));
        Assert.StartsWith("All copies of 1 pin are on one machine (p0, p1). ", note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_coverage_by_volunteers_has_the_sizes_of_the_counting_peer()
    {
        await _peer.ForceAsync(CreatePin(1, -1), CreatePin(2, -1), CreatePin(3, -1), CreatePin(4, 1, 0));
        _peer.Metrics.Update(
            [new Metric { Name = "tag:volunteer", Peer = TestPeer.Id(2), Value = "20000000", Valid = true, Expire = long.MaxValue }], []);
        var own = _reports.Set(0, (1, Good), (2, Good), (3, Good), (4, Good));
        own[1].Copies[0].Size = 100;
        own[2].Copies[0].Size = 20;
        own[4].Copies[0].Size = 7;
        _reports.Set(2, (1, Good), (3, Good))[2].Copies[0].Size = 5000;

        var summary = await Census.TakeAsync(new() { SizesFrom = TestPeer.Self }, null, default);

        Assert.Equal(new() { Pins = 3, UncoveredPins = 1, Bytes = 120, UncoveredBytes = 20, PinsWithoutSize = 1 }, summary.Coverage);
        Assert.Single(_reports.Requests, request => request.ListGood);
    }

    [Fact]
    public async Task A_root_without_its_shard_is_counted_and_is_visited_only_on_request()
    {
        _peer.Daemon.Dags[TestPeer.Cid(2)] = [TestPeer.Cid(3)];
        await _peer.ForceAsync(TestPeer.Request(1, TestPeer.Factors(1, 1)) with { Type = PinType.Meta, Reference = TestPeer.Cid(2) });
        Assert.Equal(1, (await Census.TakeAsync(new(), null, default)).Pins[PinHealth.Unavailable]);
        Assert.Equal(["Unavailable 0/1"], await ListAsync(new() { VisitsRoots = true }));
        Assert.Empty(await ListAsync());
    }

    [Fact]
    public async Task A_retained_copy_does_not_hide_that_a_pin_has_too_few_allocations()
    {
        await _peer.ForceAsync(CreatePin(1, 2, 0), CreatePin(2, 2, 0, 1));
        _reports.Set(2, (1, Retained), (2, Retained));
        Assert.Equal(["Misplaced 2/2"], await ListAsync(new() { Filter = count => count.LacksAllocations }));
    }

    [Fact]
    public async Task A_piece_on_a_dead_peer_is_neither_counted_nor_a_last_copy()
    {
        Consensus.Trusted.Add(TestPeer.Id(7));
        await _peer.Get<Cluster.Consensus.Deltas.UploadStore>().AddPieceAsync(PinScope.All, "key", CreatePin(1, 1, 7), 10, default);

        var summary = await Census.TakeAsync(new() { Leaving = [TestPeer.Id(7)] }, null, default);

        Assert.Equal((0, 0), (summary.Pins.Values.Sum(), summary.LastCopies));
    }

    [Fact]
    public async Task The_copies_of_a_departed_peer_are_absent()
    {
        await _peer.ForceAsync(CreatePin(1, 1, 7), CreatePin(2, 2, 0, 7), CreatePin(3, 2, 0, 1), CreatePin(4, -1));
        Assert.Equal(["Unavailable 0/1", "Degraded 1/2", "Healthy 2/2", "Healthy 3/3"], await ListAsync());
        var departed = (await Census.TakeAsync(new(), null, default)).Peers.Single(peer => peer.Peer == TestPeer.Id(7));
        Assert.Equal((PeerPresence.Unreachable, "down", 2L), (departed.Presence, departed.Error, departed.Copies[Absent]));
    }

    [Theory]
    [InlineData(PeerPresence.Lagging, Unknown)]
    [InlineData(PeerPresence.Rejecting, Unknown)]
    [InlineData(PeerPresence.IpfsDown, Absent)]
    [InlineData(PeerPresence.Legacy, Waiting)]
    [InlineData(PeerPresence.Unspecified, Absent)]
    public async Task An_unlisted_copy_is_good_only_on_a_present_peer(PeerPresence presence, CopyState expected)
    {
        await _peer.ForceAsync(CreatePin(1, 1, 1));
        _reports.Set(1)[0].Header.Presence = presence;
        Assert.Equal(1, (await Census.TakeAsync(new(), null, default)).Peers[1].Copies[expected]);
    }

    [Fact]
    public async Task A_report_that_fails_is_cut_off_or_unsorted_counts_no_further_copy()
    {
        await _peer.ForceAsync(CreatePin(1, 2, 1, 2), CreatePin(3, 2, 0, 1, 2));
        _reports.Set(0, (2, Waiting))[2] = LocalCopyReporter.CreateError(PeerPresence.Unreachable, "its tracker failed");
        _reports.Set(1, (2, Waiting)).RemoveAt(2);
        _reports.Set(2, (2, Waiting), (0, Waiting));
        Assert.Equal(["Healthy 2/2", "Unavailable 0/2"], await ListAsync());
    }

    [Fact]
    public async Task A_peer_whose_pinset_is_ahead_has_unknown_copies()
    {
        await _peer.ForceAsync(CreatePin(1, 2, 0, 1));
        _reports.Set(1)[0].Header.Position = ByteString.CopyFrom(1);
        var listing = ListAsync();
        await _peer.Clock.PassUntilAsync(listing, TimeSpan.FromSeconds(1));
        Assert.Equal(["Degraded 1/2"], await listing);
    }

    [Fact]
    public async Task A_follower_whose_pinset_is_ahead_has_only_the_copies_that_it_lists()
    {
        Consensus.Trusted.Remove(TestPeer.Id(1));
        await _peer.ForceAsync(CreatePin(1, 2, 0, 1), CreatePin(2, 2, 0, 1));
        _reports.Set(1)[0].Header.Position = ByteString.CopyFrom(1);
        _reports.BeforeEach = () =>
        {
            if (_reports.Requests.Any(request => request.ListGood))
                _reports.Set(1, (2, Good))[0].Header.ListsGood = true;
            return Task.CompletedTask;
        };
        var listing = ListAsync();
        await _peer.Clock.PassUntilAsync(listing, TimeSpan.FromSeconds(1));
        Assert.Equal(["Degraded 1/2", "Healthy 2/2"], await listing);
    }

    [Theory]
    [InlineData(0, 50)]
    [InlineData(-1, 0)]
    public async Task The_size_of_a_direct_copy_is_not_that_of_a_recursive_pin(int depth, ulong expected)
    {
        await _peer.ForceAsync(CreatePin(1, 1, 1) with { MaxDepth = depth });
        var copy = _reports.Set(1, (1, Good))[1].Copies[0];
        copy.Direct = true;
        copy.Size = 50;
        var sizes = new HashSet<ulong>();
        await Census.TakeAsync(new() { Cids = [TestPeer.Cid(1)] }, pin => new(sizes.Add(pin.Copies.Single().Size)), default);
        Assert.Equal(expected, Assert.Single(sizes));
    }

    [Fact]
    public async Task An_allocation_made_during_the_count_is_no_copy()
    {
        await _peer.ForceAsync(CreatePin(1, 1, 0), CreatePin(3, 1, 0));
        _reports.BeforeEach = () => _peer.ForceAsync(CreatePin(1, 3, 0, 1, 9), CreatePin(2, 1, 1)).AsTask();
        Assert.Equal(["Degraded 1/3", "Pending 0/1", "Healthy 1/1"], await ListAsync());
    }

    [Fact]
    public async Task Peers_that_share_an_IPFS_daemon_have_one_copy()
    {
        await _peer.ForceAsync(CreatePin(1, 2, 0, 1), CreatePin(2, -1));
        _reports.Set(1)[0].Header.IpfsPeerId = "ipfs0";
        Assert.Equal(["Degraded 1/2", "Healthy 2/2"], await ListAsync());
    }

    [Theory]
    [InlineData("us", "Misplaced 2/2")]
    [InlineData("eu", "Healthy 2/2")]
    public async Task Copies_in_one_region_are_misplaced_if_there_is_another(string third, string expected)
    {
        var metric = new Metric { Name = "freespace", Peer = TestPeer.Self, Valid = true, Expire = long.MaxValue };
        _peer.Metrics.Reset(new[] { "eu", "eu", third }.SelectMany((region, peer) => new[]
        {
            metric with { Peer = TestPeer.Id(peer), Value = "1000", Weight = 1000 },
            metric with { Peer = TestPeer.Id(peer), Value = region, Name = "tag:group", Partitionable = true },
        }));
        await _peer.ForceAsync(CreatePin(1, 2, 0, 1), CreatePin(2, 2, 0, 2), CreatePin(3, 1, 0));
        Assert.Equal([expected, "Healthy 2/2", "Healthy 1/1"], await ListAsync());
    }

    [Fact]
    public async Task Pins_that_could_be_in_more_regions_get_a_note_even_if_they_are_in_two()
    {
        Consensus.Members.Add(TestPeer.Id(3));
        Consensus.Trusted.Add(TestPeer.Id(3));
        _reports.Set(3);
        string[] regions = ["eu", "eu", "us", "asia"];
        var metric = new Metric { Name = "freespace", Peer = TestPeer.Self, Valid = true, Expire = long.MaxValue };
        _peer.Metrics.Reset(regions.SelectMany((region, peer) => new[]
        {
            metric with { Peer = TestPeer.Id(peer), Value = "1000", Weight = 1000 },
            metric with { Peer = TestPeer.Id(peer), Value = region, Name = "tag:group", Partitionable = true },
        }));
        var chosen = CreatePin(4, 2, 0, 1) with { HasUserAllocations = true };
        await _peer.ForceAsync(CreatePin(1, 2, 0, 1), CreatePin(2, 3, 0, 1, 2), CreatePin(3, 2, 0, 2), chosen, CreatePin(5, -1));

        var summary = await Census.TakeAsync(new(), null, default);

        var note = Assert.Single(Figures.RegionNotes.Find(summary.InTooFewRegions));
        Assert.Equal("2 pins are in fewer regions than they could be. \"ipfs-cluster-ctl rebalance start\" spreads them.", note);
    }

    [Fact]
    public async Task A_stop_needs_a_good_copy_on_another_trusted_peer()
    {
        await _peer.ForceAsync(CreatePin(1, 2, 0, 1), CreatePin(2, 2, 1, 2), CreatePin(3, 1, 7));
        Assert.Equal(0, await CountLastAsync(1));
        Assert.Equal(1, await CountLastAsync(0, 1));
        _reports.Set(0, (1, Damaged));
        Assert.Equal(1, await CountLastAsync(1));
        Consensus.Trusted.Remove(TestPeer.Id(2));
        Assert.Equal(2, await CountLastAsync(1));
        _reports.Set(1, (3, Retained));
        Assert.Equal(3, await CountLastAsync(1));

        async Task<long> CountLastAsync(params int[] peers) =>
            (await Census.TakeAsync(new() { Leaving = [.. peers.Select(TestPeer.Id)] }, null, default)).LastCopies;
    }

    [Theory]
    [InlineData(PeerPresence.Present, false, 0)]
    [InlineData(PeerPresence.Present, true, 1)]
    [InlineData(PeerPresence.Lagging, false, 1)]
    public async Task A_stop_counts_the_copies_that_a_peer_may_retain_unreported(PeerPresence presence, bool mayRetainMore, int last)
    {
        await _peer.ForceAsync(CreatePin(1, 1, 0), CreatePin(2, 1, 0));
        _reports.Set(0, (2, Waiting));
        _reports.Set(1)[0].Header = new() { Presence = presence, MayRetainMore = mayRetainMore };
        Assert.Equal(last, (await Census.TakeAsync(new() { Leaving = [TestPeer.Id(1)] }, null, default)).LastCopies);
        Assert.Equal(0, (await Census.TakeAsync(new() { Leaving = [TestPeer.Id(2)] }, null, default)).LastCopies);
    }

    [Fact]
    public async Task A_drain_does_not_end_while_the_peer_may_retain_a_last_copy()
    {
        await _peer.ForceAsync(CreatePin(1, 1, 0));
        var survey = _peer.Create<Cluster.Consensus.Placement.MoveSurvey>(Census, _peer.Create<StopCheckFactory>(Census));
        _reports.Set(0, (1, Waiting));
        _reports.Set(1)[0].Header.MayRetainMore = true;
        Assert.False((await survey.SurveyDrainAsync(TestPeer.Id(1), default)).Settled);
        _reports.Set(0);
        Assert.True((await survey.SurveyDrainAsync(TestPeer.Id(1), default)).Settled);
    }

    [Fact]
    public async Task A_query_selects_pins_and_a_visitor_ends_the_walk()
    {
        await _peer.ForceAsync(CreatePin(1, 1, 0), CreatePin(2, 2, 0, 1), CreatePin(3, 1, 7));
        Assert.Equal(["Unavailable 0/1"], await ListAsync(new() { After = TestPeer.Cid(2) }));
        Assert.Equal(["Healthy 2/2"], await ListAsync(new() { Filter = count => count.Good == 2 }));
        Assert.Equal(1, (await Census.TakeAsync(new(), _ => new(false), default)).Pins.Values.Sum());
        _reports.Set(0, (2, Good));
        Assert.Equal(["Pending 0/1", "Degraded 1/2"], await ListAsync(new() { Cids = [TestPeer.Cid(2), TestPeer.Cid(1)] }));
    }

    [Fact]
    public async Task A_count_allocates_nothing_for_a_pin()
    {
        await _peer.ForceAsync([.. Enumerable.Range(0, 5000).Select(number => CreatePin(number, 2, 0, 1))]);
        await Census.TakeAsync(new(), null, default);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var counting = Census.TakeAsync(new(), null, default);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5000 * 12);
        Assert.True(counting.IsCompleted);
        Assert.Equal(5000, (await counting).Pins[PinHealth.Healthy]);
    }

    [Theory]
    [InlineData(false, TrackerStatus.ClusterError, 2)]
    [InlineData(true, TrackerStatus.ClusterError, 3)]
    [InlineData(false, TrackerStatus.Undefined, 2)]
    [InlineData(true, TrackerStatus.PinError, 0)]
    [InlineData(false, TrackerStatus.PinError, 0)]
    public async Task The_status_lists_the_pins_of_a_dead_holder(bool isMember, TrackerStatus filter, int expected)
    {
        Consensus.Members.IntersectWith(isMember ? [TestPeer.Self, TestPeer.Id(1)] : [TestPeer.Self]);
        await _peer.ForceAsync(CreatePin(1, 1, 1), CreatePin(2, 2, 0, 1), CreatePin(3, -1), CreatePin(4, 1, 0));
        var items = new List<V1.GlobalPinInfo>();
        await _peer.Listing.StatusAllAsync((int)filter, local: false, message =>
        {
            items.AddRange(V1.GlobalPinInfoBatch.Parser.ParseFrom(message.Span).Items);
            return Task.CompletedTask;
        }, default);
        Assert.Equal(Enumerable.Range(1, expected).Select(TestPeer.Cid), items.Select(item => Ipld.Cid.FromBytes(item.Cid.Span)));
        Assert.All(items, item => Assert.True(item.Peers is [{ Status: V1.TrackerStatus.ClusterError, Error.Length: > 0 }]));
    }

    [Theory]
    [InlineData(2, new[] { 0 }, new int[0], "Degraded 1/2")]
    [InlineData(2, new[] { 0, 1 }, new int[0], "Healthy 2/2")]
    [InlineData(5, new[] { 0, 1 }, new int[0], "Degraded 2/3")]
    [InlineData(2, new[] { 0 }, new[] { 1, 2 }, "Healthy 1/1")]
    [InlineData(2, new[] { 0, 7 }, new[] { 1, 2 }, "Degraded 1/2")]
    public async Task A_request_with_the_minimum_1_needs_its_maximum_if_there_are_peers(
        int maximum, int[] holders, int[] gone, string expected)
    {
        var pin = TestPeer.Request(1, TestPeer.Factors(1, maximum)) with { Allocations = [.. holders.Select(TestPeer.Id)] };
        var id = new Cluster.Consensus.Pinning.RequestPlanner(_peer.State, _peer.Planner).CreateId();
        var request = new Model.PinningService.PinningRequest { Id = id, Cid = pin.Cid, Owner = "ann", Replication = new(1, maximum) };
        await _peer.ForceAsync(request.ToPin(), pin);
        Consensus.Trusted.Add(TestPeer.Id(7));
        Consensus.Members.ExceptWith(gone.Select(TestPeer.Id));
        Assert.Equal([expected], await ListAsync());
    }

    private static Pin CreatePin(int number, int minimum, params int[] peers) =>
        TestPeer.Request(number, TestPeer.Factors(minimum, minimum < 0 ? -1 : 3)) with { Allocations = [.. peers.Select(TestPeer.Id)] };

    private async Task<List<string>> ListAsync(CensusQuery? query = null)
    {
        var pins = new List<string>();
        await Census.TakeAsync(query ?? new(), pin =>
        {
            pins.Add($"{pin.Count.Health} {pin.Count.Good}/{pin.Count.Needed}");
            return new(true);
        }, default);
        return pins;
    }
}
