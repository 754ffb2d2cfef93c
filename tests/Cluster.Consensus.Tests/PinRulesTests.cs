using Cluster.Consensus.Pinning;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Tests;

/// <summary>Tests of the rules for pinning and unpinning.</summary>
public sealed class PinRulesTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_pin_takes_the_defaults_and_is_in_the_state_when_it_is_answered()
    {
        var pin = await _peer.PinAsync(TestPeer.Request(1, new PinOptions { Name = "one" }));

        Assert.True(pin.IsOnAllPeers);
        Assert.Empty(pin.Allocations!);
        Assert.Equal(GoTime.Now(_peer.Clock), pin.Timestamp);
        var stored = _peer.State.Find(TestPeer.Cid(1))!;
        Assert.Equal("one", stored.Options.Name);
        Assert.Equal(-1, stored.MaxDepth);
    }

    [Theory]
    [InlineData(3, 0, "cluster.replication_factor_min is larger than max")]
    [InlineData(0, 3, "cluster.replication_factor_min and max must be -1 when one of them is")]
    [InlineData(2, 1, "cluster.replication_factor_min is larger than max")]
    [InlineData(-2, 3, "cluster.replication_factor_min is wrong")]
    [InlineData(1, 2, "not enough peers to allocate CID. Needed at least: 1. Wanted at most: 2. Available candidates: 0. See logs for more info.")]
    public async Task Invalid_factors_are_rejected_with_v1_1_6s_messages(int minimum, int maximum, string text)
    {
        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(minimum, maximum))));
        Assert.Equal(text, error.Message);
        Assert.Null(_peer.State.Find(TestPeer.Cid(1)));
    }

    [Fact]
    public void The_log_says_why_peers_are_not_allocated_to()
    {
        _peer.HaveFreeSpace(1);
        _peer.Metrics.Update(
            [new Metric { Name = "ping", Peer = TestPeer.Self, Value = "{\"ipfs_id\":\"ipfs0\"}", Valid = true, Expire = GoTime.Now(_peer.Clock).UnixNanoseconds + 3_600_000_000_000 }], []);
        var log = new CapturingLogger();
        var allocator = new MetricAllocator(_peer.Metrics, _peer.Consensus, _peer.Settings, _peer.Clock, new Random(1), log);
        Assert.Throws<ClusterException>(() => allocator.Allocate(TestPeer.Request(1, TestPeer.Factors(2, 2)), null, []));
        var line = Assert.Single(log.Lines);
        Assert.Contains($"\n    - {TestPeer.Self}: has no valid metric freespace (the repository of its IPFS daemon is full, or ", line, StringComparison.Ordinal);
        Assert.Contains($"\n    - {TestPeer.Id(1)}: available", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_repin_leaves_the_pin_as_it_was()
    {
        await _peer.PinAsync(TestPeer.Request(1, new PinOptions { Name = "kept" }));
        var sequence = _peer.State.Totals.Sequence;

        var past = new PinOptions { ExpireAt = GoTime.FromUnix(1) };
        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.PinAsync(TestPeer.Request(1, past)));

        Assert.Equal("pin.ExpireAt set before current time", error.Message);
        Assert.Equal("kept", _peer.State.Find(TestPeer.Cid(1))!.Options.Name);
        Assert.Equal(sequence, _peer.State.Totals.Sequence);
    }

    [Fact]
    public async Task A_repeated_pin_replaces_the_options_and_moves_the_timestamp()
    {
        await _peer.PinAsync(TestPeer.Request(1, new PinOptions { Name = "a", Metadata = Metadata.From([new("k", "v")]) }));
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await _peer.PinAsync(TestPeer.Request(1));

        var stored = _peer.State.Find(TestPeer.Cid(1))!;
        Assert.Equal("", stored.Options.Name);
        Assert.Null(stored.Options.Metadata);
        Assert.Equal(GoTime.Now(_peer.Clock), stored.Timestamp);
        Assert.Equal(1UL, _peer.State.Totals.Count);
    }

    [Fact]
    public async Task A_direct_pin_is_stored_direct_and_may_become_recursive_but_not_back()
    {
        var direct = new PinOptions { Mode = PinMode.Direct };
        await _peer.PinAsync(TestPeer.Request(1, direct));
        Assert.Equal(0, _peer.State.Find(TestPeer.Cid(1))!.MaxDepth);
        await _peer.PinAsync(TestPeer.Request(1));
        Assert.Equal(-1, _peer.State.Find(TestPeer.Cid(1))!.MaxDepth);

        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.PinAsync(TestPeer.Request(1, direct)));
        Assert.Equal(
            "cannot repin a CID which is already pinned in recursive mode (new pin is pinned as direct). Unpin it first.", error.Message);
    }

    [Fact]
    public async Task Another_type_under_the_same_CID_is_refused()
    {
        await _peer.PinAsync(TestPeer.Request(1));
        var shard = TestPeer.Request(1) with { Type = PinType.Shard, MaxDepth = 1 };
        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.PinAsync(shard));
        Assert.Equal(
            "cannot repin CID with different tracking method, clear state with pin rm to proceed. New: shard-pin. Was: pin", error.Message);
    }

    [Fact]
    public async Task Allocations_come_from_the_metrics_and_prefer_free_space_and_the_users_choice()
    {
        _peer.HaveFreeSpace(1, 2, 3);
        var two = await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 2)));
        Assert.Equal([TestPeer.Id(1), TestPeer.Id(2)], two.Allocations!);

        var chosen = TestPeer.Factors(1, 1) with { UserAllocations = [TestPeer.Id(3), TestPeer.Id(99)] };
        var one = await _peer.PinAsync(TestPeer.Request(2, chosen));
        Assert.Equal([TestPeer.Id(3)], one.Allocations!);
        Assert.Null(_peer.State.Find(TestPeer.Cid(2))!.Options.UserAllocations);

        // Enough of the current ones are left: nothing is added.
        var again = await _peer.PinAsync(TestPeer.Request(2, TestPeer.Factors(1, 3)));
        Assert.Equal([TestPeer.Id(3)], again.Allocations!);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task Allocations_can_be_limited_to_trusted_peers_or_to_the_others(bool trusted, int expected)
    {
        await using var peer = new TestPeer(
            new ClusterOptions { AllocateBy = ["freespace"], PinOnlyOnTrustedPeers = trusted, PinOnlyOnUntrustedPeers = !trusted },
            wrap: static inner => new FakePeersetConsensus(inner, TestPeer.Self) { Trusted = { TestPeer.Id(1) } });
        peer.HaveFreeSpace(1, 2);
        Assert.Equal([TestPeer.Id(expected)], (await peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 2)))).Allocations!);
    }

    [Fact]
    public async Task Expired_metrics_are_not_allocated_to()
    {
        _peer.HaveFreeSpace(1);
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        await Assert.ThrowsAsync<ClusterException>(() => _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1))));
    }

    [Fact]
    public async Task The_adders_allocations_are_kept()
    {
        var preset = TestPeer.Request(1, TestPeer.Factors(1, 2)) with { Allocations = [TestPeer.Id(7)] };
        Assert.Equal([TestPeer.Id(7)], (await _peer.PinAsync(preset)).Allocations!);

        var everywhere = TestPeer.Request(2) with { Allocations = [TestPeer.Id(7)] };
        Assert.Empty((await _peer.PinAsync(everywhere)).Allocations!);
    }

    [Fact]
    public async Task An_update_copies_the_source_under_the_new_CID()
    {
        _peer.HaveFreeSpace(1, 2);
        await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { Name = "source", Metadata = Metadata.From([new("k", "v")]) }));

        var pin = await _peer.PinAsync(TestPeer.Request(2, new PinOptions { PinUpdate = TestPeer.Cid(1), Mode = PinMode.Direct }));
        Assert.Equal("source", pin.Options.Name);
        Assert.Equal([TestPeer.Id(1)], pin.Allocations!);
        Assert.Equal(-1, pin.MaxDepth);
        Assert.Equal(TestPeer.Cid(1), pin.Options.PinUpdate);
        Assert.Equal("v", pin.Options.Metadata!["k"]);
        Assert.NotNull(_peer.State.Find(TestPeer.Cid(1)));

        var renamed = await _peer.PinAsync(TestPeer.Request(3, new PinOptions { PinUpdate = TestPeer.Cid(1), Name = "new", ExpireAt = GoTime.FromUnix(1) }));
        Assert.Equal("new", renamed.Options.Name);
        Assert.False(renamed.Options.HasExpiry);

        var missing = await Assert.ThrowsAsync<ClusterException>(
            () => _peer.PinAsync(TestPeer.Request(4, new PinOptions { PinUpdate = TestPeer.Cid(99) })));
        Assert.Equal((ClusterErrorKind.NotFound, "pin is not part of the pinset"), (missing.Kind, missing.Message));

        // Its own source: an ordinary pin that shows it.
        var self = await _peer.PinAsync(TestPeer.Request(5, new PinOptions { PinUpdate = TestPeer.Cid(5) }));
        Assert.Equal(TestPeer.Cid(5), self.Options.PinUpdate);
    }

    [Fact]
    public async Task A_type_that_is_no_data_cannot_be_updated()
    {
        await _peer.ForceAsync(TestPeer.Request(1) with { Type = PinType.Shard, MaxDepth = 1 });
        var error = await Assert.ThrowsAsync<ClusterException>(
            () => _peer.PinAsync(TestPeer.Request(2, new PinOptions { PinUpdate = TestPeer.Cid(1) })));
        Assert.Equal("this pin type cannot be updated", error.Message);
    }

    [Fact]
    public async Task An_unpin_answers_with_the_pin_and_is_done_then()
    {
        await _peer.PinAsync(TestPeer.Request(1, new PinOptions { Name = "gone" }));
        Assert.Equal("gone", (await _peer.UnpinAsync(1)).Options.Name);
        Assert.Null(_peer.State.Find(TestPeer.Cid(1)));
        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.UnpinAsync(1));
        Assert.Equal(ClusterErrorKind.NotFound, error.Kind);
    }

    [Fact]
    public async Task Shards_and_cluster_DAGs_go_with_their_root_only()
    {
        await _peer.ForceAsync(
            TestPeer.Request(1) with { Type = PinType.Meta, Reference = TestPeer.Cid(2), MaxDepth = 0 },
            TestPeer.Request(2) with { Type = PinType.ClusterDag, Reference = TestPeer.Cid(1), MaxDepth = 0 },
            TestPeer.Request(3) with { Type = PinType.Shard, MaxDepth = 1 },
            TestPeer.Request(4) with { Type = PinType.Shard, MaxDepth = 1, Reference = TestPeer.Cid(3) },
            TestPeer.Request(5));

        Assert.Equal(
            "cannot unpin a shard directly. Unpin content root CID instead",
            (await Assert.ThrowsAsync<ClusterException>(() => _peer.UnpinAsync(3))).Message);
        Assert.Equal(
            "cannot unpin a Cluster DAG directly. Unpin content root CID instead",
            (await Assert.ThrowsAsync<ClusterException>(() => _peer.UnpinAsync(2))).Message);
        Assert.StartsWith(
            "error reading clusterDAG block from ipfs: ",
            (await Assert.ThrowsAsync<ClusterException>(() => _peer.UnpinAsync(1))).Message, StringComparison.Ordinal);
        Assert.Equal(5UL, _peer.State.Totals.Count);

        _peer.Daemon.Dags[TestPeer.Cid(2)] = [TestPeer.Cid(3), TestPeer.Cid(4), TestPeer.Cid(5)];
        await _peer.UnpinAsync(1);
        Assert.Equal(1UL, _peer.State.Totals.Count);
        Assert.NotNull(_peer.State.Find(TestPeer.Cid(5)));
    }

    [Fact]
    public async Task A_shard_stays_while_any_root_needs_it_and_can_be_unpinned_without_one()
    {
        await _peer.ForceAsync(
        [
            .. new[] { 1, 2 }.Select(n => TestPeer.Request(n) with { Type = PinType.Meta, Reference = TestPeer.Cid(10 + n), MaxDepth = 0 }),
            .. new[] { 3, 4, 5, 6 }.Select(n => TestPeer.Request(n) with { Type = PinType.Shard, MaxDepth = 1 }),
        ]);
        _peer.Daemon.Dags[TestPeer.Cid(11)] = [TestPeer.Cid(3), TestPeer.Cid(4)];
        _peer.Daemon.Dags[TestPeer.Cid(12)] = [TestPeer.Cid(13), TestPeer.Cid(14)];
        _peer.Daemon.Dags[TestPeer.Cid(13)] = [TestPeer.Cid(3)];
        _peer.Daemon.Dags[TestPeer.Cid(14)] = [TestPeer.Cid(5)];

        await _peer.UnpinAsync(1);
        await _peer.UnpinAsync(6);
        await Assert.ThrowsAsync<ClusterException>(() => _peer.UnpinAsync(3));
        Assert.Equal([2, 3, 5], Enumerable.Range(1, 6).Where(n => _peer.State.Find(TestPeer.Cid(n)) is not null));
    }

    [Fact]
    public async Task A_follower_writes_nothing()
    {
        await using var follower = new TestPeer(new ClusterOptions { FollowerMode = true });
        const string Text = "this peer is configured to be in follower mode. Write operations are disabled";
        Assert.Equal(Text, (await Assert.ThrowsAsync<ClusterException>(() => follower.PinAsync(TestPeer.Request(1)))).Message);
        Assert.Equal(Text, (await Assert.ThrowsAsync<ClusterException>(() => follower.UnpinAsync(1))).Message);
        Assert.Equal(Text, Assert.Throws<ClusterException>(() => follower.Planner.PlanBlocks(TestPeer.Request(1), () => [])).Message);
    }

    [Fact]
    public async Task A_peer_whose_IPFS_daemon_has_never_answered_gets_neither_pins_nor_blocks()
    {
        _peer.HaveFreeSpace(1, 2);
        _peer.Metrics.Update([_peer.Metrics.Latest("ping").Single(ping => ping.Peer == TestPeer.Id(1)) with { Value = "{\"peer_name\":\"p1\"}" }], []);
        Assert.Equal([TestPeer.Id(0), TestPeer.Id(2)], _peer.Planner.PlanBlocks(new Pin { Options = new PinOptions() }, _peer.Membership.ReachablePeers));
        Assert.Equal([TestPeer.Id(2)], _peer.Planner.PlanBlocks(new Pin { Options = TestPeer.Factors(1, 2) }, () => []));
        Assert.Equal([TestPeer.Id(2)], (await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 2)))).Allocations);
    }

    [Fact]
    public void A_peer_whose_IPFS_daemon_has_stopped_answering_gets_no_blocks_until_it_answers()
    {
        _peer.HaveFreeSpace(1, 2);
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        var expire = GoTime.Now(_peer.Clock).UnixNanoseconds + 3_600_000_000_000;
        var metrics = new[] { 1, 2, 3 }.Select(n => new Metric { Name = "ping", Peer = TestPeer.Id(n), Value = """{"ipfs_id":"d"}""", Valid = true, Expire = expire }).ToList();
        var answer = new Metric { Name = "freespace", Peer = TestPeer.Id(2), Value = "1", Valid = true, Expire = expire };
        _peer.Metrics.Update([.. metrics, answer], []);

        // The third one has an informer of another kind.
        Assert.Equal([TestPeer.Id(0), TestPeer.Id(2), TestPeer.Id(3)], _peer.Membership.ReachablePeers());
        _peer.Metrics.Update([answer with { Peer = TestPeer.Id(1) }], []);
        Assert.Equal([TestPeer.Id(0), TestPeer.Id(1), TestPeer.Id(2), TestPeer.Id(3)], _peer.Membership.ReachablePeers());
    }

    [Fact]
    public void A_full_peer_is_still_offered_blocks_after_its_free_space_has_expired_so_that_its_refusal_names_it()
    {
        _peer.HaveFreeSpace(1, 2);
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        var expire = GoTime.Now(_peer.Clock).UnixNanoseconds + 3_600_000_000_000;
        var silent = new Metric { Name = "ping", Peer = TestPeer.Id(1), Value = """{"ipfs_id":"d"}""", Valid = true, Expire = expire };
        _peer.Metrics.Update([silent, silent with { Peer = TestPeer.Id(2), Value = """{"ipfs_id":"d","ipfs_full":true}""" }], []);

        Assert.Equal([TestPeer.Id(0), TestPeer.Id(2)], _peer.Membership.ReachablePeers());
    }

    [Fact]
    public async Task An_update_of_a_pin_to_itself_keeps_its_options()
    {
        _peer.HaveFreeSpace(1, 2);
        var metadata = Metadata.From([KeyValuePair.Create("a", "b")]);
        var pin = await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { Name = "one", Metadata = metadata }));
        var updated = await _peer.PinAsync(TestPeer.Request(1, new PinOptions { PinUpdate = TestPeer.Cid(1), Name = "two" }));
        Assert.Equal(pin.Allocations, updated.Allocations);
        Assert.Equal((pin.Options.Replication, "two", metadata.Count), (updated.Options.Replication, updated.Options.Name, updated.Options.Metadata!.Count));
    }

    [Fact]
    public async Task Blocks_go_where_the_pin_will_be()
    {
        _peer.HaveFreeSpace(1, 2);
        Assert.Equal([TestPeer.Id(0), TestPeer.Id(1), TestPeer.Id(2)], _peer.Planner.PlanBlocks(new Pin { Options = new PinOptions() }, _peer.Membership.ReachablePeers));
        Assert.Equal([TestPeer.Id(1)], _peer.Planner.PlanBlocks(new Pin { Options = TestPeer.Factors(1, 1) }, () => []));
        var wrong = Assert.Throws<ClusterException>(() => _peer.Planner.PlanBlocks(new Pin { Options = TestPeer.Factors(2, 1) }, () => []));
        Assert.Equal("cluster.replication_factor_min is larger than max", wrong.Message);
        await Task.CompletedTask;
    }

    [Fact]
    public async Task A_path_with_only_a_CID_needs_no_request()
    {
        _peer.Daemon.Paths["/ipns/name"] = TestPeer.Cid(3);
        foreach (var path in new[] { $"{TestPeer.Cid(1)}", $"/ipfs/{TestPeer.Cid(1)}", $"/ipld/{TestPeer.Cid(1)}" })
            Assert.Equal(TestPeer.Cid(1), await _peer.Operations.ResolveAsync(path, CancellationToken.None));
        Assert.Equal(TestPeer.Cid(3), await _peer.Operations.ResolveAsync("/ipns/name", CancellationToken.None));
        await Assert.ThrowsAsync<ClusterException>(async () => await _peer.Operations.ResolveAsync($"/ipfs/{TestPeer.Cid(1)}/a", CancellationToken.None));
    }
}
