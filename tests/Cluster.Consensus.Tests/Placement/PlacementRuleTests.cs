using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>Peers 0 and 1 belong to the org a, 2 and 3 to b, and 4 to c. Peer 0 has the most room, and alone is outside the EU.</summary>
public sealed class PlacementRuleTests : IAsyncLifetime
{
    private readonly MoveFixture _moves = new(MoveFixture.Automatic, 0, 1, 2, 3, 4);

    private TestPeer Peer => _moves.Peer;

    public async ValueTask InitializeAsync()
    {
        foreach (var peer in Enumerable.Range(0, 5))
        {
            Tag(peer, "org", $"{(char)('a' + (peer / 2))}");
            Tag(peer, "region", peer == 0 ? "us" : "eu");
        }

        _moves.Peerset.Kinds = Enum.GetValues<StateOperationKind>().ToHashSet();
        Peer.Copies.BreaksRule = pin => Peer.Create<RuleAudit>().Judge(pin) is { Misplaced.Count: > 0 };
        await Peer.ForceAsync(Alice.ToPin());
    }

    public async ValueTask DisposeAsync() => await _moves.DisposeAsync();

    [Theory]
    [InlineData("region=eu", null, "1 2 3 4")]
    [InlineData(" region = eu , org=b", null, "2 3")]
    [InlineData(null, "org", "0 2 4")]
    [InlineData("region=eu", "org", "1 2 4")]
    [InlineData("none", "org,region", "0 2")]
    public async Task A_new_pin_gets_only_admitted_holders(string? only, string? onePer, string holders)
    {
        await PinAsync(Options(2, 5, only, onePer));
        Assert.Equal(holders, _moves.GetHolders());
    }

    [Fact]
    public async Task A_write_that_cannot_meet_its_rule_names_the_missing_peers()
    {
        _moves.Kill(4);
        _moves.Peerset.Trusted.Remove(Id(3));
        var error = await Assert.ThrowsAsync<ClusterException>(() => PinAsync(Options(3, 3, "region=eu")));
        Assert.Equal(ErrorCause.PlacementRule, error.Cause);
        Assert.Equal(
            "cannot store 3 copies under the rule 'only region=eu': only 'p1', 'p2' can hold a copy; 'p4' is offline; "
            + "'p0' has region=us; 'p3' has no tag region or is not trusted",
            error.Message.Replace('"', '\''));
        Assert.Null(Peer.State.Find(Cid(1)));
    }

    [Theory]
    [InlineData(1, "eu", null, "TAG=VALUE")]
    [InlineData(1, "", null, "TAG=VALUE")]
    [InlineData(1, "region!=us", null, "TAG=VALUE")]
    [InlineData(1, "region=eu,region=us", null, "twice")]
    [InlineData(1, null, "org=a", "name of a tag")]
    [InlineData(0, "region=eu", null, "on all peers")]
    [InlineData(-1, null, "org", "on all peers")]
    public async Task An_invalid_rule_is_explained(int copies, string? only, string? onePer, string text) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<ClusterException>(() => PinAsync(Options(copies, copies, only, onePer)))).Message);

    [Fact]
    public async Task Chosen_peers_must_be_admitted()
    {
        var options = Options(2, 2, onePer: "org");
        await Assert.ThrowsAsync<ClusterException>(() => PinAsync(options with { UserAllocations = [Id(2), Id(3)] }));
        await PinAsync(options with { UserAllocations = [Id(1), Id(3)] });
        var error = await Assert.ThrowsAsync<ClusterException>(() => _moves.Commands.MoveAsync(Cid(1), [Id(2), Id(3)], default));
        Assert.Equal((ErrorCause.PlacementRule, "1 3"), (error.Cause, _moves.GetHolders()));
    }

    [Fact]
    public async Task A_new_rule_replaces_a_holder_only_after_the_confirmation()
    {
        await PinAsync(Options(1, 2));
        Peer.Copies.Confirms = false;
        await PinAsync(Options(1, 2, "region=eu"));
        await _moves.RunAsync();
        Assert.Equal("(0) 1 2", _moves.GetHolders());
        Peer.Copies.Confirms = true;
        await _moves.RunAsync();
        Assert.Equal("1 2", _moves.GetHolders());
    }

    [Fact]
    public async Task Later_pins_keep_the_rule_until_it_is_set_to_none()
    {
        await PinAsync(Options(2, 2, "region=eu"));
        await PinAsync(new() { Name = "renamed" });
        await PinAsync(Options(3, 3));
        Assert.Equal("1 2 3", _moves.GetHolders());
        Assert.Null((await PinAsync(Options(4, 4, "none"))).Options.Metadata);
        Assert.Equal("0 1 2 3", _moves.GetHolders());
    }

    [Fact]
    public async Task A_user_neither_sets_a_rule_nor_spreads_content_that_has_one()
    {
        await Assert.ThrowsAsync<ClusterException>(() => PinAsUserAsync(Options(1, 1, "region=us")));
        await PinAsync(Options(2, 2, "region=eu"));
        await PinAsUserAsync(Options(-1, -1));
        Assert.Equal("1 2", _moves.GetHolders());
        await PinAsUserAsync(Options(3, 5));
        Assert.Equal("1 2 3 4", _moves.GetHolders());
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    [InlineData(true, 0)]
    public async Task A_repeated_upload_only_passes_through_a_forbidden_peer(bool isUser, int copies)
    {
        await PinAsync(Options(1, 1, "region=eu"));
        var scope = isUser ? Alice.GetScope() : PinScope.All;
        var upload = Request(1, Options(copies, copies)) with { Allocations = [Id(0)] };
        await Peer.Operations.WriteAsync(scope, await Peer.Operations.PlanPinAsync(scope, upload, 10, default), default);
        Assert.Equal("(0) 1", _moves.GetHolders());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task An_upload_inherits_the_rule_and_the_factors_of_its_base(bool isUser, bool byName)
    {
        await PinAsync(Options(2, 2, "region=eu") with { Name = "data" });
        await PinAsUserAsync(Options(1, 1) with { Name = "data" });
        var options = byName ? new PinOptions { BaseName = "data" } : new() { Base = Cid(1) };
        var receivers = Peer.Planner.PlanBlocks(Pin.WithOptions(default, options), () => [Id(0)]);
        var scope = isUser ? Alice.GetScope() : PinScope.All;
        var upload = Request(2, options) with { Allocations = receivers };
        await Peer.Operations.WriteAsync(scope, await Peer.Operations.PlanPinAsync(scope, upload, 10, default), default);
        Assert.Equal(("1 2", "region=eu"), (_moves.GetHolders(2), Peer.State.Find(Cid(2))!.Options.Metadata![PlacementKeys.Only]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_upload_keeps_the_rule_of_a_base_that_is_unpinned_meanwhile(bool isUser)
    {
        await PinAsync(Options(2, 2, "region=eu") with { Name = "data" });
        var options = new PinOptions { Name = "data", BaseName = "data" };
        var receivers = Peer.Planner.PlanBlocks(Pin.WithOptions(default, options), () => [Id(0)]);
        options = options with { BaseRule = Peer.Planner.FindBaseRule(options) };
        await Peer.UnpinAsync(1);

        var scope = isUser ? Alice.GetScope() : PinScope.All;
        var upload = Request(2, options) with { Allocations = receivers };
        await Peer.Operations.WriteAsync(scope, await Peer.Operations.PlanPinAsync(scope, upload, 10, default), default);
        Assert.Equal(("1 2", "region=eu"), (_moves.GetHolders(2), Peer.State.Find(Cid(2))!.Options.Metadata![PlacementKeys.Only]));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("alice")]
    public async Task A_missing_base_fails_an_upload_only_if_its_name_has_a_rule(string? owner)
    {
        var misspelled = new PinOptions { Name = "data", BaseName = "dta" };
        Peer.Planner.ThrowIfRuleWouldBeLost(misspelled, owner);
        await PinAsync(Options(2, 2, "region=eu") with { Name = "data" });
        await PinAsUserAsync(Options(1, 1) with { Name = "data" });

        var error = Assert.Throws<ClusterException>(() => Peer.Planner.ThrowIfRuleWouldBeLost(misspelled, owner));
        Assert.Contains("region=eu", error.Message);
        Assert.Throws<ClusterException>(() => Peer.Planner.ThrowIfRuleWouldBeLost(misspelled with { Base = Cid(7) }, owner));
        Peer.Planner.ThrowIfRuleWouldBeLost(misspelled, "bob");
        Peer.Planner.ThrowIfRuleWouldBeLost(misspelled with { Name = "other" }, owner);
        Peer.Planner.ThrowIfRuleWouldBeLost(misspelled with { BaseName = "data" }, owner);
        Peer.Planner.ThrowIfRuleWouldBeLost(misspelled with { Metadata = Options(2, 2, "region=eu").Metadata }, owner);
    }

    [Fact]
    public async Task An_upload_that_would_break_the_rule_of_its_base_is_rejected_before_its_blocks()
    {
        await PinAsync(Options(2, 2, "region=eu"));
        var upload = Pin.WithOptions(default, new() { Base = Cid(1) });
        Assert.True(Peer.Planner.HasRule(Peer.Planner.CheckUpload(upload, keeper: Id(1))));
        Assert.Contains("region=us", Assert.Throws<ClusterException>(() => Peer.Planner.CheckUpload(upload, keeper: Id(0))).Message);
        Assert.Contains("shards", Assert.Throws<ClusterException>(() => Peer.Planner.CheckUpload(upload, isSharded: true)).Message);
    }

    [Fact]
    public async Task A_base_gives_no_rule_if_that_is_set_to_none_or_the_user_does_not_keep_it()
    {
        await PinAsync(Options(2, 2, "region=eu"));
        await Peer.PinAsync(Request(2, Options(0, 0, "none") with { Base = Cid(1) }));
        await Peer.Operations.PinAsync(Alice.GetScope(), Request(3, new() { Base = Cid(1) }), default);
        Assert.All([Cid(2), Cid(3)], cid => Assert.True(Peer.State.Find(cid)!.IsOnAllPeers));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_other_version_of_a_CID_gets_its_rule(bool isUser)
    {
        var first = Ipld.Cid.Parse("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn");
        await Peer.PinAsync(Pin.WithOptions(first, Options(1, 1, "region=eu")));
        await Peer.Operations.PinAsync(isUser ? Alice.GetScope() : PinScope.All, Pin.WithOptions(first.ToV1(), new()), default);
        var pin = Peer.State.Find(first.ToV1())!;
        Assert.Equal((Id(1), "region=eu"), (Assert.Single(pin.Allocations!), pin.Options.Metadata![PlacementKeys.Only]));
    }

    [Fact]
    public async Task An_update_does_not_inherit_a_misplaced_holder()
    {
        await PinAsync(Options(2, 2, "region=eu"));
        Tag(1, "region", "us");
        await Peer.PinAsync(Request(2, new() { PinUpdate = Cid(1) }));
        Assert.Equal("2 3", _moves.GetHolders(2));
    }

    [Fact]
    public async Task A_misplaced_copy_stays_until_a_peer_can_replace_it()
    {
        await PinAsync(Options(1, 2, "org=b"));
        Tag(3, "org", "c");
        await _moves.RunAsync();
        Assert.Equal("2 3", _moves.GetHolders());
        Assert.Equal(1, (await _moves.Survey.SurveyRepairAsync(default)).Blocked);
        Tag(4, "org", "b");
        _moves.Pass(TimeSpan.FromMinutes(6));
        await _moves.RunAsync();
        Assert.Equal("2 4", _moves.GetHolders());
    }

    [Fact]
    public async Task A_drain_is_blocked_without_an_admitted_receiver()
    {
        await PinAsync(Options(3, 3, onePer: "org"));
        await _moves.Commands.StartAsync(ClusterJobType.Drain, Id(4), default);
        await _moves.RunAsync();
        Assert.Equal("0 2 4", _moves.GetHolders());
        Assert.Contains("one per org", (await _moves.Survey.SurveyDrainAsync(Id(4), default)).ToString());
    }

    [Fact]
    public async Task A_thousand_pins_keep_their_rule_through_all_kinds_of_moves()
    {
        await using var moves = new MoveFixture(MoveFixture.Automatic with { ConcurrentMoves = 100 }, 0, 1, 2, 3, 4, 5);
        moves.Peer.Copies.Room = 1200;
        moves.Peerset.Members.Add(Id(5));
        moves.Peerset.Trusted.Add(Id(5));
        moves.Peer.Metrics.Update(Enumerable.Range(0, 6).Select(peer => CreateTag(peer, "org", $"{peer / 2}")), []);
        await WriteAsync(number => Request(number, Options(3, 3, onePer: "org")));
        Assert.Equal(0, moves.CountPins(5));

        await moves.Commands.StartAsync(ClusterJobType.Rebalance, default, default);
        await RunAndCheckAsync();
        Assert.NotEqual(0, moves.CountPins(5));
        moves.Kill(2);
        await RunAndCheckAsync();
        await moves.Commands.StartAsync(ClusterJobType.Drain, Id(4), default);
        await RunAndCheckAsync();
        await WriteAsync(number => Request(1000 + number, new() { PinUpdate = Cid(number) }));
        await RunAndCheckAsync();
        Assert.Equal((2000, 2000), (moves.CountPins(3), moves.CountPins(5)));

        Task WriteAsync(Func<int, Pin> create) =>
            moves.Peer.ForceAsync([.. Enumerable.Range(1, 1000).Select(create).Select(moves.Peer.Planner.PlanPin)]).AsTask();

        async Task RunAndCheckAsync()
        {
            await moves.RunAsync();
            Assert.All(moves.Peer.Copies.List(), pin => Assert.Equal(
                ["0", "1", "2"], pin.GetAllocatedPeers().Select(peer => moves.Peer.Metrics.FindTag(peer, "org").Value).Order()));
        }
    }

    [Fact]
    public void A_tag_is_lacking_only_after_a_minute_of_pings_without_it()
    {
        Peer.Metrics.Update([CreateTag(1, "disk", "ssd") with { Expire = GoTime.Now(Peer.Clock).UnixNanoseconds }], []);
        _moves.Pass(TimeSpan.FromSeconds(50));
        Assert.Equal((new PeerTag("ssd", false), default), (Peer.Metrics.FindTag(Id(1), "disk"), Peer.Metrics.FindTag(Id(2), "disk")));
        _moves.Pass(TimeSpan.FromSeconds(20));
        Assert.Equal((PeerTag.Lacking, PeerTag.Lacking), (Peer.Metrics.FindTag(Id(1), "disk"), Peer.Metrics.FindTag(Id(2), "disk")));
    }

    private static PinOptions Options(int minimum, int maximum, string? only = null, string? onePer = null)
    {
        KeyValuePair<string, string>[] entries = [new(PlacementKeys.Only, only!), new(PlacementKeys.OnePer, onePer!)];
        return Factors(minimum, maximum) with { Metadata = Metadata.From(entries.Where(entry => entry.Value is not null)) };
    }

    private static Metric CreateTag(int peer, string name, string value) =>
        new() { Name = "tag:" + name, Peer = Id(peer), Value = value, Valid = true, Expire = long.MaxValue };

    private void Tag(int peer, string name, string value) => Peer.Metrics.Update([CreateTag(peer, name, value)], []);

    private Task<Pin> PinAsync(PinOptions options) => Peer.PinAsync(Request(1, options));

    private Task<Pin> PinAsUserAsync(PinOptions options) =>
        Peer.Operations.PinAsync(Alice.GetScope(), Request(1, options), default).AsTask();
}
